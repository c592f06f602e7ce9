import type { Json } from '../../dsl/program/program.ts'
import { RunCancelled, StepFailure } from '../../workflows/interpreter/failure.ts'
import type { ActionCall, Boundary, Decision, DecisionKind, Notice, Ports, RunState, RunView, NoticeResult, Waiting } from '../../workflows/contract/ports.ts'

export type Answer = 'failed' | 'unknown' | 'refused' | { readonly output: Json }

export interface Script {
  /** The results of the attempts of each step, by `ActionCall.step`. Without one, the output is `{}`. */
  readonly answers?: Readonly<Record<string, readonly Answer[]>>
  /** Returns the result of an attempt. Replaces `answers`. */
  readonly answer?: (path: string, attempt: number) => Answer
  /** Returns the decision for question `number`, counting from 1. */
  readonly decide?: (waiting: Waiting, number: number) => DecisionKind | 'cancel'
  /** The result of each notification. */
  readonly told?: NoticeResult
  /** Called at every boundary. Boundaries are numbered from 1 across all executions of the run. */
  readonly at?: (boundary: number) => 'go' | 'cut' | 'cancel'
}

/** Thrown at a boundary instead of a continue-as-new. */
export class Cut extends Error {
  readonly state: RunState

  constructor(state: RunState) {
    super('cut')
    this.state = state
  }
}

/** Ports that follow a script. They record all calls of a run, over all its executions. */
export class ScriptedWorld implements Ports {
  readonly calls: ActionCall[] = []
  readonly waits: Waiting[] = []
  /** The state of the run at each question. */
  readonly states: RunState[] = []
  readonly notices: Notice[] = []
  readonly sleeps: number[] = []
  readonly views: RunView[] = []
  boundaries = 0
  #cancelled = false
  #clock = 0
  readonly #tries = new Map<string, number>()
  readonly #answered = new Map<ActionCall, Answer>()
  readonly #script: Script

  constructor(script: Script = {}) {
    this.#script = script
  }

  /** The paths of the steps in the order of their calls. */
  get called(): readonly string[] {
    return this.calls.map(({ step }) => step)
  }

  call(asked: ActionCall): Promise<Json> {
    const call = { ...asked }
    this.calls.push(call)
    const attempt = this.#tries.get(call.step) ?? 0
    this.#tries.set(call.step, attempt + 1)
    const answer = this.#script.answer?.(call.step, attempt) ?? this.#script.answers?.[call.step]?.[attempt] ?? { output: {} }
    this.#answered.set(call, answer)
    if (typeof answer !== 'string') return Promise.resolve(answer.output)
    return Promise.reject(new StepFailure(answer, `${call.step} ${answer}`))
  }

  answered(call: ActionCall): Answer | undefined {
    return this.#answered.get(call)
  }

  tell(notice: Notice): Promise<NoticeResult> {
    this.notices.push(notice)
    return Promise.resolve(this.#script.told ?? { told: ['desk'], failed: [] })
  }

  sleep(ms: number): Promise<void> {
    this.sleeps.push(ms)
    return Promise.resolve()
  }

  now(): number {
    return ++this.#clock
  }

  decide(waiting: Waiting, state?: () => RunState): Promise<Decision | undefined> {
    this.waits.push(waiting)
    if (state) this.states.push(state())
    const kind = this.#script.decide?.(waiting, this.waits.length) ?? 'abort'
    if (kind === 'cancel') this.#cancelled = true
    if (kind === 'cancel') return Promise.reject(new RunCancelled())
    return Promise.resolve({ kind, by: 'ada', reason: '' })
  }

  boundary(state: () => RunState, before: Boundary): Promise<void> {
    this.boundaries++
    const next = this.#script.at?.(this.boundaries) ?? 'go'
    if (next === 'cancel') this.#cancelled = true
    if (this.#cancelled) return before === 'step' ? Promise.reject(new RunCancelled()) : Promise.resolve()
    return next === 'cut' && before !== 'ending' ? Promise.reject(new Cut(state())) : Promise.resolve()
  }

  report(view: RunView): void {
    this.views.push({ ...view })
  }
}
