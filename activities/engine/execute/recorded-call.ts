import type { EventData } from '../../../audit/record/event.ts'
import { takesWrites } from '../../../views/recovery.ts'
import type { Json } from '../../../dsl/program/program.ts'
import type { ActionRequest, FailureKind } from '../../../workflows/contract/ports.ts'
import type { Action } from '../action/action.ts'
import { asJson } from '../../common/as-json.ts'
import { ActionError, refusalFields, UnknownOutcomeError } from '../../common/failure.ts'
import { whyOf } from '../action/record-error.ts'
import { type Recorded, createRecorder } from './recorder.ts'
import type { RecordEntry, Recorder } from '../action/record.ts'

export interface ActionEnd {
  readonly name: 'action.done' | 'action.found'
  readonly output: Json
}

/** Records one attempt at an action from its beginning to its end. */
export interface RecordedCall {
  readonly recorder: Recorder
  /** Aborts when the attempt must stop, because the record cannot be written. */
  readonly signal: AbortSignal
  /** Records the beginning of an action with an effect. Throws if the record cannot be written. */
  begin(): Promise<void>
  /** Records the result of a guard. Throws if the record cannot be written. */
  guard<Name extends 'guard.passed' | 'guard.overridden'>(name: Name, data: EventData[Name]): Promise<void>
  /** Counts a poll of a gate. */
  polled(): void
  /** Notes the output of a poll. */
  saw(output: Json): void
  /** Notes a change that has no event. Throws if the attempt must stop. */
  touch(): void
  /** Records the output. Throws if the record cannot be written. */
  ended(end: ActionEnd): Promise<void>
  /** Returns the failure of an attempt that had to stop, even if the action's own code ignored the error. */
  stopped(): ActionError | UnknownOutcomeError | undefined
  /** Records a failure. Returns the error, and adds a sentence to its message if the record cannot be written. */
  failed<Known extends Error>(kind: FailureKind, error: Known): Promise<Known>
  cancelled(message: string): Promise<void>
}

interface Call extends Recorded {
  readonly action: Pick<Action, 'name' | 'effect'>
  readonly request: ActionRequest
}

export function recordedCall(call: Call): RecordedCall {
  const { action, request } = call
  const record = createRecorder(call)
  const entry = record.entries()
  const startMs = performance.now()
  const begun = entry('action.begun', beginning(call))
  let polls = 0
  let writableAt: string | undefined
  let written = false
  let finished = false
  const took = () => ({
    ms: Math.round(performance.now() - startMs),
    ...(request.gate && { polls }),
    ...(writableAt !== undefined && { writableAt }),
  })
  /** Records the end. For a read, records the beginning too. */
  const finish = (end: RecordEntry): Promise<unknown> => {
    finished = true
    return record.last(written ? [end] : [begun, end])
  }
  const stopped = () => record.stopped && stoppedFailure(action.name, record.stopped)
  return {
    recorder: record,
    signal: record.signal,
    stopped,
    async begin() {
      if (action.effect === 'read') return
      await record.intent(begun)
      written = true
    },
    guard: (name, data) => record.intent(record.entries()(name, data)),
    polled: () => void polls++,
    saw(output) {
      if (takesWrites(output)) writableAt ??= new Date().toISOString()
    },
    touch() {
      if (record.stopped) throw record.stopped
      record.touch()
    },
    async ended({ name, output }) {
      const failure = stopped()
      if (failure) throw failure
      const why = await finish(entry(name, { output, ...took() }))
      if (why !== undefined) throw unrecordedEnd(action, name, whyOf(why))
    },
    async failed(kind, error) {
      // `ended` has already tried to record the end, and this is its error.
      if (finished) return error
      await outcomesOfCommands()
      const data = { message: error.message, ...took(), ...refusalFields(error) }
      const why = await finish(entry(`action.${kind}`, data))
      if (why !== undefined && !record.stopped) error.message += ` This could not be recorded: ${whyOf(why)}.`
      return error
    },
    async cancelled(message) {
      if (finished) return
      await outcomesOfCommands()
      await finish(entry('action.cancelled', { message, ...took() }))
    },
  }
}

/** Lets the commands that an abort has just ended record their outcomes first. */
const outcomesOfCommands = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve))

function beginning({ action, request }: Call): EventData['action.begun'] {
  const { gate } = request
  return {
    effect: action.effect,
    with: asJson(request.with),
    undo: request.undo,
    ...(gate && { gate: gate.until.source }),
  }
}

const advice = 'Make the record writable, then retry'

function stoppedFailure(
  name: string,
  { message, touched }: NonNullable<Recorder['stopped']>,
): ActionError | UnknownOutcomeError {
  return touched
    ? new UnknownOutcomeError(
        `${name} was interrupted. ${message}, so no further changes were made. Earlier changes may have had their effect. ${advice}: the retry finds them.`,
      )
    : new ActionError(`${name} was not started. ${message}, so nothing was done. ${advice}.`)
}

function unrecordedEnd(
  { name, effect }: Pick<Action, 'name' | 'effect'>,
  end: ActionEnd['name'],
  why: string,
): ActionError | UnknownOutcomeError {
  const unrecorded = `but this could not be recorded: ${why}`
  if (effect === 'read')
    return new ActionError(`${name} succeeded, ${unrecorded}. Nothing was changed. ${advice}.`)
  if (end === 'action.found')
    return new ActionError(
      `The effect of ${name} already existed, ${unrecorded}. Nothing was changed. ${advice}.`,
    )
  return new UnknownOutcomeError(`${name} succeeded, ${unrecorded}. ${advice}: the retry finds the effect.`)
}
