import { poll } from '../dsl/expression/poll.ts'
import { isSamePerson } from '../dsl/policy/person.ts'
import { reminderPauseMs } from '../dsl/policy/reminders.ts'
import { checkAnswer } from '../dsl/program/answer.ts'
import { isReturns, schemaOfReturns, withOptionalFields } from '../dsl/program/returned.ts'
import { cached } from '../dsl/util/cached.ts'
import type { Json, Values } from '../dsl/util/json.ts'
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
import { notificationText } from '../views/run/question.ts'

/** A decision that a test makes for a waiting run. */
export interface ScriptedDecision {
  /** A decision such as `retry`, or `cancel` or `expire`. */
  readonly kind: string
  /** The step at which the run must be waiting. */
  readonly step?: string
  readonly by: string
  readonly comment: string
  readonly value?: Json | undefined
  /** How long the run waits before the decision is made. */
  readonly afterMs?: number
}

/** Fills in the fields that can be derived from an action's partial output. */
export type CompleteOutput = (action: string, given: Values, input: Values) => Json

/** Stops a waiting run when the test has no decisions left, or when its next decision is not possible. */
export class LeftWaiting extends Error {
  override readonly name = 'LeftWaiting'
  readonly waiting: Waiting
  /** Why the test's next decision is not possible. */
  readonly decisionError: string | undefined

  constructor(waiting: Waiting, decisionError?: string) {
    super('left waiting')
    this.waiting = waiting
    this.decisionError = decisionError
  }
}

/** Stops a run that would otherwise never finish. */
export class TooManyCalls extends Error {
  override readonly name = 'TooManyCalls'
}

const MOST_ANSWERS = 20_000
const MOST_REMINDERS = 1000
/** Extra responses allowed per step, so that a legitimately long loop is not stopped. */
const ANSWERS_OF_STEP = 20

/** Ports that return scripted responses. Their clock skips ahead, so waiting takes no real time. */
export class ScriptedPorts implements Ports {
  readonly calls: ActionCall[] = []
  readonly waits: Waiting[] = []
  readonly notices: Notice[] = []
  steps = (): readonly StepView[] => []
  readonly #answers: Answers
  /** The decisions that the run has not needed so far. */
  readonly unused: ScriptedDecision[]

  /** Completed outputs, by call and partial output. Cached because a gate repeats its call hundreds of times. */
  readonly #outputsOf: (call: ActionCall) => (given: Values) => Json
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
    this.unused = [...decisions]
    this.#outputsOf = cached((call) => cached((given) => complete(call.action, given, call.with)))
    this.#clockMs = startMs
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

  /** Notifications always succeed. */
  async tell(notice: Notice): Promise<NoticeResult> {
    this.notices.push(notice)
    return { told: notice.to ?? [], failed: [] }
  }

  async sleep(ms: number): Promise<void> {
    this.#clockMs += ms
  }

  now(): number {
    return this.#clockMs
  }

  /** Consumes one of the test's decisions, or one per required approver. */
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

  async boundary(): Promise<void> {}

  report(_view: RunView, allSteps: () => readonly StepView[]): void {
    this.steps = allSteps
  }

  /**
   * Advances the clock until the question has been waiting for `waitedMs`, recording any `remind` reminders that fall
   * due.
   */
  #waitFor(waiting: Waiting, waitedMs: number): void {
    const { approval: { remindMs, expiresAfterMs = Infinity } = {}, failure, sinceMs } = waiting
    const fromMs = this.#clockMs - sinceMs
    this.#clockMs = Math.max(this.#clockMs, sinceMs + waitedMs)
    if (remindMs === undefined) return
    for (let number = 1, dueMs = 0; number <= MOST_REMINDERS; number++) {
      dueMs += reminderPauseMs(remindMs, number, remindMs)
      if (dueMs > waitedMs || dueMs >= expiresAfterMs) return
      const text = `Reminder: the run ${notificationText(waiting, dueMs)}`
      if (dueMs > fromMs) this.notices.push({ step: failure.step, summary: failure.summary, text })
    }
  }

  #nextFor(waiting: Waiting, given: readonly Decision[]): ScriptedDecision {
    const [next] = this.unused
    if (!next) throw new LeftWaiting(waiting)
    const decisionError = whyImpossible(next, waiting, given)
    if (decisionError !== undefined) throw new LeftWaiting(waiting, decisionError)
    this.unused.shift()
    return next
  }

  async #answer(call: ActionCall): Promise<Json> {
    if (++this.#answered > MOST_ANSWERS + this.#answeredSteps.add(call.step).size * ANSWERS_OF_STEP)
      throw new TooManyCalls(`it requested more than ${MOST_ANSWERS} responses`)
    const answer = this.#answers.next(call.action, call.step)
    if (answer.kind !== 'output') throw new StepFailure(answer.kind, answer.message, answer)
    const output = this.#complete(call, answer.fields)
    const { returns = 'text' } = call.with
    const returned = isReturns(returns) && typeof returns !== 'string' ? schemaOfReturns(returns) : ''
    return typeof returned === 'string' ? output : withOptionalFields(output, { properties: { returned } })
  }

  #complete(call: ActionCall, given: Values): Json {
    try {
      return this.#outputsOf(call)(given)
    } catch (error) {
      // Actions that only compute a result really run in tests, so they can refuse just as in a real run.
      if (!(error instanceof Error) || error.name !== 'RefusedError' || !('code' in error)) throw error
      throw new StepFailure('refused', error.message, { code: String(error.code) })
    }
  }
}

function decisionOf({ kind, by, comment, value }: ScriptedDecision, { approval }: Waiting): Decision {
  const checked = kind === 'answer' && approval?.answer ? checkAnswer(approval.answer, value) : undefined
  if (isDecision(kind)) return { kind, by, reason: comment, ...(checked?.ok && { value: checked.value }) }
  throw new Error(`Unknown decision "${kind}".`)
}

function whyImpossible(
  { kind, step, by, value, afterMs = 0 }: ScriptedDecision,
  { failure, offers, withheld, approval }: Waiting,
  given: readonly Decision[],
): string | undefined {
  const here = failure.step
  if (step !== undefined && !matchesStep(step, here))
    return `the run is waiting at "${here}", but the test's decision is for "${step}"`
  if (kind === 'expire') return approval?.expiresMs === undefined ? `nothing expires at "${here}"` : undefined
  if (afterMs >= (approval?.expiresAfterMs ?? Infinity))
    return `the question at "${here}" will have expired by then`
  if (!isDecision(kind)) return undefined
  const checked = kind === 'answer' && approval?.answer ? checkAnswer(approval.answer, value) : undefined
  if (checked?.ok === false) return `the answer at "${here}" is invalid: ${checked.message}`
  if (kind === 'approve' && given.some((decision) => isSamePerson(decision.by, by)))
    return `${by} has already approved "${here}", which needs ${approval?.people ?? 1} approvers; specify another one with "by"`
  if (offers.includes(kind)) return undefined
  const reason = withheld[kind]
  return `${kind} is not offered at "${here}"${reason === undefined ? '' : `: ${reason}`}`
}
