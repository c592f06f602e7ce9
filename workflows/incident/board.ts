import { messageOf, shortened } from '../../dsl/util/text.ts'
import type { StepView, Waiting } from '../contract/ports.ts'
import { standaloneQuestion } from '../run/questions.ts'
import type { RunSession } from '../run/run-session.ts'
import type { IncidentQuestion } from './proposal.ts'
import { notify } from '../run/announce.ts'

/** The user-facing steps and question of an incident. Unlike a run's steps, they are not known in advance. */
export class IncidentBoard {
  readonly #session: RunSession
  #steps: readonly StepView[] = []
  #waiting: Waiting | undefined
  #asks = 0
  #isFinished = false

  constructor(session: RunSession) {
    this.#session = session
  }

  /** Runs `work` and displays it as a step, with `note` until it ends. `work` receives the step's path. */
  async step<Value>(
    name: string,
    summary: string,
    work: (step: string) => Promise<Value>,
    note?: string,
  ): Promise<Value> {
    const step = this.#add(name, summary, 'running', note)
    try {
      const value = await work(step)
      this.#end(step, 'done')
      return value
    } catch (error) {
      this.#end(step, 'failed', messageOf(error instanceof Error ? (error.cause ?? error) : error))
      throw error
    }
  }

  /** Attaches a note to a running step. The note is shown in chat. */
  note(step: string, note: string): void {
    this.#steps = this.#steps.map((one) => (one.step === step ? { ...one, note } : one))
    this.#show()
  }

  /** Sends a notification, like a `notify` step. A delivery failure does not affect the incident. */
  async tell(step: string, text: string): Promise<void> {
    const run = this.#session.identity
    await notify({ run, step, text: shortened(text, 4000) }, `notify: ${step}`).catch(() => undefined)
  }

  /** Asks a question, replacing the pending one if there is one. */
  ask({ summary, approval }: IncidentQuestion): void {
    this.close('the diagnosis has changed')
    const step = this.#add('question', summary, 'asking')
    const refusal = 'nothing was changed; reject it instead'
    this.#waiting = standaloneQuestion({ ask: ++this.#asks, step, summary }, approval, refusal)
    this.#show()
  }

  /** Closes the pending question. */
  close(note: string, status: 'done' | 'notNeeded' = 'notNeeded'): void {
    const { step } = this.#waiting?.failure ?? {}
    this.#waiting = undefined
    if (step !== undefined) this.#end(step, status, note)
  }

  finish(): void {
    this.#isFinished = true
    this.#session.show({ phase: 'done', steps: this.#steps })
  }

  #add(name: string, summary: string, status: StepView['status'], note?: string): string {
    const step = `${name}[${this.#steps.filter((one) => one.step.startsWith(name)).length + 1}]`
    this.#steps = [
      ...this.#steps,
      { step, summary, status, depth: 0, startedMs: Date.now(), ...(note && { note }) },
    ]
    this.#show()
    return step
  }

  #end(step: string, status: StepView['status'], note?: string): void {
    const ended = { status, endedMs: Date.now(), ...(note !== undefined && { note }) }
    const withEnd = ({ note: _meanwhile, ...one }: StepView): StepView => ({ ...one, ...ended })
    this.#steps = this.#steps.map((one) => (one.step === step ? withEnd(one) : one))
    this.#show()
  }

  #show(): void {
    // A check that was superseded by a decision may finish late.
    if (this.#isFinished || this.#session.hasEnded) return
    const waiting = this.#waiting
    const steps = this.#steps
    this.#session.show(waiting ? { phase: 'waiting', steps, waiting } : { phase: 'running', steps })
  }
}
