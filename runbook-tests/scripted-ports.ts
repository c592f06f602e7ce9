import { poll } from '../dsl/expression/poll.ts'
import { isSamePerson } from '../dsl/policy/person.ts'
import { reminderPauseMs } from '../dsl/policy/reminders.ts'
import { checkAnswer } from '../dsl/program/check-answer.ts'
import { isReturns, schemaOfReturns, withOptionalFields } from '../dsl/program/returned.ts'
import type { Json } from '../dsl/program/program.ts'
import type { Values } from '../dsl/util/json.ts'
import { expired, together } from '../workflows/interpreter/approval.ts'
import { RunCancelled, StepFailure } from '../workflows/interpreter/failure.ts'
import type {
  ActionCall,
  Decision,
  Notice,
  Ports,
  RunView,
  NoticeResult,
  StepView,
  Waiting,
} from '../workflows/contract/ports.ts'
import type { Answers } from './answers.ts'
import { matchesStep } from './step-names.ts'
import { isDecision } from './test-schema.ts'
import { noticeText } from '../views/run/question.ts'

/** A decision of the test, for a run that waits. */
export interface ScriptedDecision {
  /** A decision such as `retry`; also `cancel` and `expire`. */
  readonly kind: string
  /** The step at which the run must wait. */
  readonly step?: string
  readonly by: string
  readonly comment: string
  readonly value?: Json | undefined
  /** How long the run has waited by then. */
  readonly afterMs?: number
}

/** Completes a partial output of an action with the fields that follow from it. */
export type CompleteOutput = (action: string, given: Values, input: Values) => Json

/** Ends a run that waits when the test has no decision left, or an impossible one. */
export class LeftWaiting extends Error {
  override readonly name = 'LeftWaiting'
  readonly waiting: Waiting
  /** Why the next decision of the test is not possible. */
  readonly decisionError: string | undefined

  constructor(waiting: Waiting, decisionError?: string) {
    super('left waiting')
    this.waiting = waiting
    this.decisionError = decisionError
  }
}

/** Ends a run that would not end by itself. */
export class TooManyCalls extends Error {
  override readonly name = 'TooManyCalls'
}

const MOST_ANSWERS = 20_000
const MOST_REMINDERS = 1000
/** Each step may have this number of answers besides, so that a long loop is not stopped. */
const ANSWERS_OF_STEP = 20

/** Ports that answer from a script. Their clock jumps ahead, so waiting takes no time. */
export class ScriptedPorts implements Ports {
  readonly calls: ActionCall[] = []
  readonly waits: Waiting[] = []
  readonly notices: Notice[] = []
  steps = (): readonly StepView[] => []
  readonly #answers: Answers
  readonly #decisions: ScriptedDecision[]
  readonly #completeOutput: CompleteOutput
  /** Complete outputs, by call and partial output. A cache, because a gate repeats its call hundreds of times. */
  readonly #outputs = new WeakMap<ActionCall, WeakMap<object, Json>>()
  #clockMs: number
  #answered = 0
  readonly #answeredSteps = new Set<string>()

  constructor(
    answers: Answers,
    decisions: readonly ScriptedDecision[],
    complete: CompleteOutput,
    startMs: number,
  ) {
    this.#answers = answers
    this.#decisions = [...decisions]
    this.#completeOutput = complete
    this.#clockMs = startMs
  }

  /** The decisions that the run did not need. */
  get unused(): readonly ScriptedDecision[] {
    return this.#decisions
  }

  async call(call: ActionCall): Promise<Json> {
    this.calls.push(call)
    if (!call.gate) return this.#answer(call)
    return poll(call.gate, {
      look: () => this.#answer(call),
      now: () => this.#clockMs,
      pause: (ms) => this.sleep(Math.max(ms, 1)),
      passing: (error): error is Error => error instanceof StepFailure && error.kind !== 'refused',
      onProgress: () => undefined,
      closed: (message) => new StepFailure('failed', message),
    })
  }

  /** Notices always succeed. */
  tell(notice: Notice): Promise<NoticeResult> {
    this.notices.push(notice)
    return Promise.resolve({ told: notice.to ?? [], failed: [] })
  }

  sleep(ms: number): Promise<void> {
    this.#clockMs += ms
    return Promise.resolve()
  }

  now(): number {
    return this.#clockMs
  }

  /** Uses one decision of the test, or one for each person that an approval needs. */
  async decide(waiting: Waiting): Promise<Decision> {
    this.waits.push(waiting)
    const { approval } = waiting
    const given: Decision[] = []
    for (;;) {
      const scripted = this.#nextFor(waiting, given)
      const afterMs = scripted.kind === 'expire' ? approval?.expiresAfterMs : scripted.afterMs
      this.#waitFor(waiting, afterMs ?? 0)
      if (scripted.kind === 'cancel') throw new RunCancelled()
      if (approval && scripted.kind === 'expire') throw expired({ ...approval, given })
      const decision = decisionOf(scripted, waiting)
      if (decision.kind !== 'approve') return decision
      given.push(decision)
      if (given.length >= (approval?.people ?? 1)) return together(given)
    }
  }

  boundary(): Promise<void> {
    return Promise.resolve()
  }

  report(_view: RunView, allSteps: () => readonly StepView[]): void {
    this.steps = allSteps
  }

  /** Moves the clock until a question has waited so long, and tells the reminders of its `remind` on the way. */
  #waitFor(waiting: Waiting, waitedMs: number): void {
    const { approval: { remindMs, expiresAfterMs = Infinity } = {}, failure, sinceMs } = waiting
    const fromMs = this.#clockMs - sinceMs
    this.#clockMs = Math.max(this.#clockMs, sinceMs + waitedMs)
    if (remindMs === undefined) return
    for (let number = 1, dueMs = 0; number <= MOST_REMINDERS; number++) {
      dueMs += reminderPauseMs(remindMs, number, remindMs)
      if (dueMs > waitedMs || dueMs >= expiresAfterMs) return
      const text = `Reminder: the run ${noticeText(waiting, dueMs)}`
      if (dueMs > fromMs) this.notices.push({ step: failure.step, summary: failure.summary, text })
    }
  }

  #nextFor(waiting: Waiting, given: readonly Decision[]): ScriptedDecision {
    const [next] = this.#decisions
    if (!next) throw new LeftWaiting(waiting)
    const decisionError = whyImpossible(next, waiting, given)
    if (decisionError !== undefined) throw new LeftWaiting(waiting, decisionError)
    this.#decisions.shift()
    return next
  }

  async #answer(call: ActionCall): Promise<Json> {
    if (++this.#answered > MOST_ANSWERS + this.#answeredSteps.add(call.step).size * ANSWERS_OF_STEP)
      throw new TooManyCalls(`it asked for more than ${MOST_ANSWERS} answers`)
    const answer = this.#answers.next(call.action, call.step)
    if (answer.kind !== 'output') throw new StepFailure(answer.kind, answer.message, answer)
    const output = this.#complete(call, answer.fields)
    const { returns = 'text' } = call.with
    const returned = isReturns(returns) && typeof returns !== 'string' ? schemaOfReturns(returns) : ''
    return typeof returned === 'string' ? output : withOptionalFields(output, { properties: { returned } })
  }

  #complete(call: ActionCall, given: Values): Json {
    const outputs = this.#outputs.get(call) ?? new WeakMap<object, Json>()
    this.#outputs.set(call, outputs)
    try {
      const output = outputs.get(given) ?? this.#completeOutput(call.action, given, call.with)
      outputs.set(given, output)
      return output
    } catch (error) {
      // An action that only computes refuses in a test as it does in a run.
      if (!(error instanceof Error) || error.name !== 'RefusedError' || !('code' in error)) throw error
      throw new StepFailure('refused', error.message, { code: String(error.code) })
    }
  }
}

function decisionOf({ kind, by, comment, value }: ScriptedDecision, { approval }: Waiting): Decision {
  const checked = kind === 'answer' && approval?.answer ? checkAnswer(approval.answer, value) : undefined
  if (isDecision(kind)) return { kind, by, reason: comment, ...(checked?.ok && { value: checked.value }) }
  throw new Error(`There is no decision "${kind}".`)
}

function whyImpossible(
  { kind, step, by, value, afterMs = 0 }: ScriptedDecision,
  { failure, offers, withheld, approval }: Waiting,
  given: readonly Decision[],
): string | undefined {
  const here = failure.step
  if (step !== undefined && !matchesStep(step, here))
    return `the run waits at "${here}", but the test decides about "${step}"`
  if (kind === 'expire') return approval?.expiresMs === undefined ? `nothing expires at "${here}"` : undefined
  if (afterMs >= (approval?.expiresAfterMs ?? Infinity))
    return `the question at "${here}" has expired by then`
  if (!isDecision(kind)) return undefined
  const checked = kind === 'answer' && approval?.answer ? checkAnswer(approval.answer, value) : undefined
  if (checked?.ok === false) return `the answer at "${here}" is refused: ${checked.message}`
  if (kind === 'approve' && given.some((decision) => isSamePerson(decision.by, by)))
    return `${by} has approved "${here}" already, and it needs ${approval?.people ?? 1} people: name another with "by"`
  if (offers.includes(kind)) return undefined
  const reason = withheld[kind]
  return `${kind} is not offered at "${here}"${reason === undefined ? '' : `: ${reason}`}`
}
