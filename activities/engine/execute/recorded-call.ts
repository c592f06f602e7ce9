import type { EventData } from '../../../audit/record/event.ts'
import { acceptsWrites } from '../../../views/recovery.ts'
import type { Json } from '../../../dsl/program/program.ts'
import { defined, recordOf } from '../../../dsl/util/json.ts'
import type { ActionRequest, FailureKind } from '../../../workflows/contract/ports.ts'
import type { Action } from '../action/action.ts'
import { asJson } from '../../common/as-json.ts'
import { ActionError, refusalFields, RefusedError, UnknownOutcomeError } from '../../common/failure.ts'
import { attemptLog, type Recorded, createRecorder } from './recorder.ts'
import { stepOutput } from './step-output.ts'
import { type RecordEntry, RecordError, whyOf } from '../action/record.ts'
import { type Outage, outageIn } from '../../../dsl/util/outage.ts'
import { outageAdvice, type OutageWait, outlastOutage, refusedMidway, auditOutageFailure } from './outage.ts'

export interface ActionEnd {
  readonly name: 'action.done' | 'action.found'
  readonly output: Json
}

export type RecordedCall = ReturnType<typeof recordedCall>

interface Call extends Recorded {
  readonly action: Pick<Action, 'name' | 'effect' | 'recovery' | 'version'>
  readonly request: ActionRequest
  readonly wait: OutageWait
}

/** Records one attempt at an action from start to finish. */
export function recordedCall(call: Call) {
  const { action, request, wait } = call
  const log = attemptLog(call)
  let recorder = createRecorder(log)
  let entry = log.entries()
  const startMs = performance.now()
  const begun = entry('action.begun', beginning(call))
  let decided: readonly RecordEntry[] = []
  let polls = 0
  let writableAt: string | undefined
  let written = false
  let finished = false
  let gaveUp = false
  let isResumedMidway = false
  const took = () => ({
    ms: Math.round(performance.now() - startMs),
    ...(request.gate && { polls }),
    ...(writableAt !== undefined && { writableAt }),
  })
  const printed = stepOutput((data, host) => {
    if (!written && action.effect === 'read') {
      void log.queue(begun)
      written = true
    }
    void log.queue(log.entries()('output.printed', data, defined({ host })))
  }, request.gate !== undefined)
  /** Records the end of the attempt. For a read that has printed nothing, also records the start. */
  const writeEnd = (end: RecordEntry) => {
    printed.close()
    return log.write([...(written ? [] : [begun]), ...decided, end])
  }
  const outlast = (work: () => Promise<unknown>) =>
    outlastOutage(work, wait).catch((error: unknown) => {
      gaveUp = outageIn(error) !== undefined
      throw error
    })
  /**
   * Records the end, and returns the error if that fails. If something was changed, waits out an outage. Otherwise the
   * result would be out of date after the wait, so the action has to run again.
   */
  const finish = async (end: RecordEntry, changed = log.touched): Promise<unknown> => {
    const writing = changed ? outlast(() => writeEnd(end)) : writeEnd(end)
    const why = await writing.then(() => undefined).catch((error: unknown) => error)
    finished = changed || outageIn(why) === undefined
    return why
  }
  return {
    isHanging: log.isHanging,
    showOutput: printed.show,
    get recorder() {
      return recorder
    },
    /** True if the attempt may have changed something. */
    get touched() {
      return log.touched
    },
    /** True if the attempt has waited for the audit log in vain. */
    get gaveUp() {
      return gaveUp
    },
    /** Returns the reason why the action ended. A failed write counts even if the action's code ignored the error. */
    causeOf(error: unknown): unknown {
      const cause = finished ? error : (recorder.stopped ?? error)
      if (isResumedMidway && cause instanceof RefusedError) return refusedMidway(action.name, cause)
      const isLasting = cause instanceof RecordError && outageIn(cause) === undefined
      return isLasting ? auditOutageFailure(action.name, cause, log.touched) : cause
    },
    /** Records the start of an action that makes changes. Throws if the audit log cannot be written. */
    async begin() {
      if (action.effect === 'read' || written) return
      await recorder.intent(begun)
      written = true
    },
    /** Records the result of a guard. Throws if the audit log cannot be written. */
    guard: <Name extends 'guard.passed' | 'guard.overridden'>(name: Name, data: EventData[Name]) =>
      recorder.intent(log.entries()(name, data)),
    /** Counts a poll of a gate. */
    polled: () => void polls++,
    /** Inspects the output of a poll to track when the cluster first accepts writes. */
    saw(output: Json) {
      if (acceptsWrites(output)) writableAt ??= new Date().toISOString()
    },
    /**
     * Records an outage as soon as it is over, so that the action can run again. Each try passes the write to `around`,
     * which can throw to prolong or end the wait. Throws the failure of the step if the outage outlasts the wait.
     */
    async resume({ message }: Outage, around: (write: () => Promise<void>) => Promise<void>) {
      recorder = createRecorder(log)
      isResumedMidway = log.touched
      // The end of the interrupted pass may have been stored, so the next end needs a different ID.
      entry = log.entries()
      const interrupted = entry('record.interrupted', { failure: message })
      await outlast(() => around(() => log.write([interrupted]))).catch((error: unknown) => {
        throw gaveUp ? auditOutageFailure(action.name, error, log.touched) : error
      })
    },
    /** Records the output. Throws if the audit log cannot be written. */
    async ended({ name, output }: ActionEnd) {
      if (recorder.stopped) throw recorder.stopped
      if (action.recovery === 'decision')
        decided = [entry('recovery.decided', { decision: asJson(recordOf(output)['record']) })]
      const changed = log.touched || (name === 'action.done' && action.effect !== 'read')
      const why = await finish(entry(name, { output, ...took() }), changed)
      if (why !== undefined) throw finished ? unrecordedEnd(action, name, whyOf(why)) : why
    },
    /**
     * Records a failure. If nothing was changed and the audit log is unavailable, returns that outage, which may be the
     * cause. Otherwise, appends a note to the error if it cannot be recorded.
     */
    async failed(kind: FailureKind, error: Error): Promise<Outage | undefined> {
      // The error came from `ended`, which has already tried to record the end, or from a wait that timed out.
      if (finished || gaveUp) return undefined
      await outcomesOfCommands()
      const data = { message: error.message, ...took(), ...refusalFields(error) }
      const why = await finish(entry(`action.${kind}`, data))
      if (!finished) return outageIn(why)
      if (why !== undefined && !recorder.stopped)
        error.message += ` This could not be recorded: ${whyOf(why)}.`
      return undefined
    },
    async cancelled(message: string) {
      if (finished) return
      await outcomesOfCommands()
      await writeEnd(entry('action.cancelled', { message, ...took() })).catch(() => undefined)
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
    ...defined({ gate: gate?.until.source, script: action.version?.program }),
  }
}

function unrecordedEnd(
  { name, effect }: Pick<Action, 'name' | 'effect'>,
  end: ActionEnd['name'],
  why: string,
): ActionError | UnknownOutcomeError {
  const unrecorded = `but this could not be recorded: ${why}`
  if (effect === 'read') return new ActionError(`${name} succeeded, ${unrecorded}. ${outageAdvice}.`)
  if (end === 'action.found')
    return new ActionError(`${name} had already taken effect, ${unrecorded}. ${outageAdvice}.`)
  return new UnknownOutcomeError(
    `${name} succeeded, ${unrecorded}. ${outageAdvice}; the retry will detect the completed change.`,
  )
}
