import type { EventData } from '../../../audit/record/event.ts'
import { acceptsWrites } from '../../../views/recovery.ts'
import type { Json } from '../../../dsl/program/program.ts'
import type { ActionRequest, FailureKind } from '../../../workflows/contract/ports.ts'
import type { Action } from '../action/action.ts'
import { asJson } from '../../common/as-json.ts'
import { ActionError, refusalFields, UnknownOutcomeError } from '../../common/failure.ts'
import { type Recorded, createRecorder } from './recorder.ts'
import { type RecordEntry, type Recorder, whyOf } from '../action/record.ts'

export interface ActionEnd {
  readonly name: 'action.done' | 'action.found'
  readonly output: Json
}

export type RecordedCall = ReturnType<typeof recordedCall>

interface Call extends Recorded {
  readonly action: Pick<Action, 'name' | 'effect'>
  readonly request: ActionRequest
}

/** Records one attempt at an action from start to finish. */
export function recordedCall(call: Call) {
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
  /** Records the end of the attempt. For a read, also records the start. */
  const finish = (end: RecordEntry): Promise<unknown> => {
    finished = true
    return record.last(written ? [end] : [begun, end])
  }
  const stopped = () => record.stopped && stoppedFailure(action.name, record.stopped)
  return {
    recorder: record,
    /** Returns the failure of an attempt that had to stop, even if the action's own code ignored the error. */
    stopped,
    /** Records the start of an action that makes changes. Throws if the audit log cannot be written. */
    async begin() {
      if (action.effect === 'read') return
      await record.intent(begun)
      written = true
    },
    /** Records the result of a guard. Throws if the audit log cannot be written. */
    guard: <Name extends 'guard.passed' | 'guard.overridden'>(name: Name, data: EventData[Name]) =>
      record.intent(record.entries()(name, data)),
    /** Counts a poll of a gate. */
    polled: () => void polls++,
    /** Inspects the output of a poll to track when the cluster first accepts writes. */
    saw(output: Json) {
      if (acceptsWrites(output)) writableAt ??= new Date().toISOString()
    },
    /** Marks the attempt as having made a change that is not recorded as an event. Throws if the attempt must stop. */
    touch() {
      if (record.stopped) throw record.stopped
      record.touch()
    },
    /** Records the output. Throws if the audit log cannot be written. */
    async ended({ name, output }: ActionEnd) {
      const failure = stopped()
      if (failure) throw failure
      const why = await finish(entry(name, { output, ...took() }))
      if (why !== undefined) throw unrecordedEnd(action, name, whyOf(why))
    },
    /** Records a failure and returns the error, with a note appended if the audit log cannot be written. */
    async failed<Known extends Error>(kind: FailureKind, error: Known): Promise<Known> {
      // This error came from `ended`, which has already tried to record the end.
      if (finished) return error
      await outcomesOfCommands()
      const data = { message: error.message, ...took(), ...refusalFields(error) }
      const why = await finish(entry(`action.${kind}`, data))
      if (why !== undefined && !record.stopped) error.message += ` This could not be recorded: ${whyOf(why)}.`
      return error
    },
    async cancelled(message: string) {
      if (finished) return
      await outcomesOfCommands()
      await finish(entry('action.cancelled', { message, ...took() }))
    },
  }
}

/** Yields so that commands that were just aborted can record their outcomes first. */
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

const advice = 'Restore write access to the audit log, then retry'

function stoppedFailure(
  name: string,
  { message, touched }: NonNullable<Recorder['stopped']>,
): ActionError | UnknownOutcomeError {
  return touched
    ? new UnknownOutcomeError(
        `${name} was interrupted. ${message}, so no further changes were made. Earlier changes may have taken effect. ${advice}; the retry will detect them.`,
      )
    : new ActionError(`${name} was not started. ${message}, so nothing was changed. ${advice}.`)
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
    return new ActionError(`${name} had already taken effect, ${unrecorded}. Nothing was changed. ${advice}.`)
  return new UnknownOutcomeError(
    `${name} succeeded, ${unrecorded}. ${advice}; the retry will detect the completed change.`,
  )
}
