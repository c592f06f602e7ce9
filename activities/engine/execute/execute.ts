import { ApplicationFailure } from '@temporalio/common'
import type { Json } from '../../../dsl/program/program.ts'
import type { Harm } from '../../../dsl/program/harm.ts'
import { requireApproval, requireLossApproval } from './approval.ts'
import type { ActionRequest, FailureKind, GateCall, RunApprovals } from '../../../workflows/contract/ports.ts'
import type {
  Action,
  ActionContext,
  ExternalActivityCall,
  PreparedAction,
  Progress,
  TryPlan,
} from '../action/action.ts'
import { runProgram } from '../../common/run-program.ts'
import { unrecorded } from '../action/record.ts'
import { asJson } from '../../common/as-json.ts'
import { type Environment, mergePluginParts } from '../action/environment.ts'
import type { Refusal } from '../action/kind.ts'
import {
  ActionError,
  InputError,
  RefusedError,
  refusalFields,
  UnknownOutcomeError,
} from '../../common/failure.ts'
import { requirePreconditions } from '../action/preconditions.ts'
import { GateTimeout, pollGate } from '../action/gate.ts'
import { runGuards, acquireDisruptionLock, requireAvailable } from './guards.ts'
import { type HeldLocks, requireLocks, withGuardedCluster } from './run-lock.ts'
import { completeContexts, type OwnParts } from './context.ts'
import { commandObserver } from './observers.ts'
import { type ActionEnd, recordedCall, type RecordedCall } from './recorded-call.ts'
import { withinTime } from '../../common/within-time.ts'
import { observeStanding, targetMember } from './standing.ts'
import { guardWindow, type WhyClosed } from './windows.ts'
import { stepReads } from './shared-reads.ts'
import { workerFiles } from './worker-files.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { auditOutageCode, auditWaitMs, type Outage, outageIn } from '../../../dsl/util/outage.ts'
import {
  cancelledFailure,
  type OutageWait,
  outlastOutage,
  auditOutageFailure,
  waitingProgress,
} from './outage.ts'

/** One attempt at an action. */
export interface Attempt extends HeldLocks {
  /**
   * This ID stays the same when Temporal repeats the attempt after a worker dies. Each retry by the run gets a new ID.
   */
  readonly id: string
  /** Counts Temporal's repetitions of this attempt, starting at 1. */
  readonly number: number
  /** Default: the timeout of the action. */
  readonly timeoutMs?: number
  /** Aborts when the activity is cancelled or the worker stops. */
  readonly signal: AbortSignal
  heartbeat(progress: Json): void
  /** Returns the approvals of the run. Default: those in the request. */
  readonly approvals?: (needed: Harm) => Promise<RunApprovals | undefined>
  /** How long to wait for the audit log. Default: the environment's setting. */
  readonly recordWaitMs?: number
  /** Returns true if the run was cancelled. Missing if cancellation does not stop this step. */
  readonly isCancelRequested?: () => Promise<boolean>
  /** Missing without a policy's windows and freezes. */
  readonly whyClosed?: WhyClosed
  /** If set, the change is checked but not made, and the result is an `Assessment`. Only a refusal is recorded. */
  readonly isAssessment?: true
  readonly tryPlan?: TryPlan
  readonly findWaitingRun?: ActionContext['findWaitingRun']
  readonly lenientScripts?: true
  readonly isPlanned?: true
  /** Runs an activity on external workers. */
  readonly callExternalActivity?: (call: ExternalActivityCall, signal: AbortSignal) => Promise<Json>
}

/**
 * Runs an action, or polls it as a gate. Validates the input, runs the probe and the guards, enforces the timeout and
 * records everything. A change is made only after it has been recorded. After an outage of the audit log, the action
 * starts again, as it does after a worker has died. Converts errors to non-retryable Temporal failures; see
 * `toFailure`. Throws the signal's reason if the attempt was cancelled.
 */
export async function executeAction(
  action: Action,
  request: ActionRequest,
  environment: Environment,
  attempt: Attempt,
): Promise<Json> {
  const heartbeat = startHeartbeat(attempt, (): boolean => record.isHanging())
  const wait = waitOf(attempt, heartbeat.show, environment.recordWaitMs)
  const record = recordedCall({ action, request, environment, attempt, wait })
  try {
    return await executeRecorded({
      action,
      request,
      environment,
      attempt,
      record,
      onProgress: heartbeat.show,
    })
  } finally {
    heartbeat.stop()
  }
}

const waitOf = (
  attempt: Attempt,
  onProgress: OutageWait['onProgress'],
  waitMs = auditWaitMs,
): OutageWait => ({
  waitMs: attempt.recordWaitMs ?? waitMs,
  signal: attempt.signal,
  onProgress,
})

async function executeRecorded(execution: ActionExecution): Promise<Json> {
  const { action, attempt, record } = execution
  let outage: Outage | undefined
  for (let outages = 0; ; outages++) {
    try {
      if (outage) await resume(execution, outage)
      const ended = await execute(execution)
      if (!attempt.isAssessment) await record.ended(ended)
      return ended.output
    } catch (error) {
      if (attempt.signal.aborted) {
        await record.cancelled(messageOf(error))
        throw attempt.signal.reason
      }
      const cause = record.causeOf(error)
      const interrupted = outageIn(cause)
      const known = interrupted
        ? auditOutageFailure(action.name, cause, record.touched)
        : classifyError(action, cause)
      outage = interrupted ?? (await record.failed(kinds[known.name], known))
      if (outage === undefined || outages >= mostOutages || isCancellation(known))
        throw toFailure(known, record.gaveUp || interrupted !== undefined)
    }
  }
}

/** Stops a step from starting over forever if the audit log keeps failing. */
const mostOutages = 20

const isCancellation = (error: Classified): boolean => refusalFields(error).code === 'cancelled'

/** Waits until the audit log can be written and the inventory changes in it can be read. */
async function resume(execution: ActionExecution, outage: Outage): Promise<void> {
  const { action, environment, attempt, record, onProgress } = execution
  await record.resume(outage, async (write) => {
    if (!record.touched) await refuseIfCancelled(action, attempt)
    await write()
    await environment.inventory()
  })
  onProgress({ text: '' })
}

/** Prevents a change from starting minutes after its run was cancelled. The run itself interrupts a read. */
async function refuseIfCancelled(
  { name, effect }: Pick<Action, 'name' | 'effect'>,
  attempt: Attempt,
): Promise<void> {
  if (effect !== 'read' && (await attempt.isCancelRequested?.())) throw cancelledFailure(name)
}

/** Runs the admission check of an action, waiting if it needs the audit log. Fails in the same way as the action. */
export async function awaitAdmission<Value>(
  action: Pick<Action, 'name' | 'effect'>,
  attempt: Attempt,
  onProgress: OutageWait['onProgress'],
  admit: () => Promise<Value>,
): Promise<Value> {
  const touched = attempt.number > 1 && action.effect !== 'read'
  try {
    return await outlastOutage(
      async (isRetry) => {
        if (isRetry && !touched) await refuseIfCancelled(action, attempt)
        return admit()
      },
      waitOf(attempt, onProgress),
    )
  } catch (error) {
    attempt.signal.throwIfAborted()
    if (outageIn(error)) throw toFailure(auditOutageFailure(action.name, error, touched), true)
    throw error instanceof RefusedError ? toFailure(error) : error
  }
}

/**
 * Converts an error to a non-retryable Temporal failure. `type` is the error class, and `details[0]` contains the
 * failure kind.
 */
function toFailure(error: Classified, isOutage = false): ApplicationFailure {
  const needs = error instanceof RefusedError ? error.needs : undefined
  return ApplicationFailure.create({
    message: error.message,
    type: error.name,
    nonRetryable: true,
    details: [
      {
        kind: kinds[error.name],
        ...(isOutage && { code: auditOutageCode }),
        ...refusalFields(error),
        ...(error instanceof UnknownOutcomeError && error.code && { code: error.code }),
        ...(needs && { needs }),
        ...((error instanceof GateTimeout || error instanceof RefusedError) && error.sight),
      },
    ],
    cause: error,
  })
}

type Classified = InputError | RefusedError | ActionError | UnknownOutcomeError

export const kinds: Readonly<Record<Classified['name'], FailureKind>> = {
  InputError: 'refused',
  RefusedError: 'refused',
  ActionError: 'failed',
  UnknownOutcomeError: 'unknown',
}

/**
 * Converts an error to one of the four known classes. An unexpected error is a bug in Quorate and leaves the outcome of
 * a change unknown. A read changes nothing, so its own outcome is never unknown.
 */
export function classifyError({ name, effect }: Pick<Action, 'name' | 'effect'>, error: unknown): Classified {
  if (error instanceof InputError || error instanceof RefusedError || error instanceof ActionError)
    return error
  const known = error instanceof UnknownOutcomeError
  if (known && (effect !== 'read' || error.code)) return error
  const message = known
    ? error.message
    : `${name} failed unexpectedly: ${messageOf(error)}. This is a bug in Quorate. Please report it.`
  return new (effect === 'read' ? ActionError : UnknownOutcomeError)(message, { cause: error })
}

interface ActionExecution {
  readonly action: Action
  readonly request: ActionRequest
  readonly environment: Environment
  readonly attempt: Attempt
  readonly record: RecordedCall
  readonly onProgress: (progress: Progress) => void
}

async function execute(execution: ActionExecution): Promise<ActionEnd> {
  const { action, request, attempt, record } = execution
  const prepared = action.prepare(request.with)
  if (request.gate) return { name: 'action.done', output: await runGate(execution, prepared, request.gate) }
  if (!attempt.isAssessment) await record.begin()
  const limits = {
    ms: attempt.timeoutMs ?? action.timeoutMs,
    signal: AbortSignal.any([attempt.signal, record.recorder.signal]),
  }
  return withinTime(
    limits,
    (signal) => runOnce(attempt.isAssessment ? withoutRecording(execution) : execution, prepared, signal),
    timedOut(action, limits.ms),
  )
}

/** The audit log would show the reads of an assessment as an attempt at the change that never ended. */
function withoutRecording(execution: ActionExecution): ActionExecution {
  const environment = { ...execution.environment, record: unrecorded }
  const wait = waitOf(execution.attempt, execution.onProgress)
  return { ...execution, record: recordedCall({ ...execution, environment, wait }) }
}

async function runOnce(
  execution: ActionExecution,
  asked: PreparedAction,
  signal: AbortSignal,
): Promise<ActionEnd> {
  const newContext = await contextsFor(execution, signal)
  const context = newContext()
  const found = await asked.probe?.(withStepLog(execution, newContext()))
  const { action, request, attempt } = execution
  if (found !== undefined)
    return { name: 'action.found', output: attempt.isAssessment ? null : asJson(found) }
  const { inventory } = context
  const prepared = withGuardedCluster({ action, prepared: asked, request, inventory })
  await requireLocks({ action, prepared, request, inventory }, attempt, signal)
  await requireApproval({ action, prepared, request }, attempt.approvals)
  await requireLossApproval({ action, prepared, request }, context, attempt.approvals)
  const release = acquireDisruptionLock(context, prepared.disrupts?.cluster)
  try {
    await requirePreconditions(prepared, newContext)
    const overridden = await runGuards(action, prepared, context, execution.environment)
    const late = await guardWindow({ action, prepared, request }, context, attempt.whyClosed, overridden)
    if (attempt.isAssessment)
      return { name: 'action.done', output: await assess(prepared, context, overridden.length === 0) }
    await recordGuard(execution, prepared, [...overridden, ...late])
    return { name: 'action.done', output: asJson(await prepared.run(withStepLog(execution, newContext()))) }
  } finally {
    release()
  }
}

async function assess(prepared: PreparedAction, context: ActionContext, hasPassed: boolean): Promise<Json> {
  const [seen, target] = [await observeStanding(context), targetMember(prepared, context)]
  // The guards have just confirmed a quorum, so a member that fails to respond now must not cancel the drain.
  const hasQuorum = hasPassed && target !== undefined && context.quorum === 'kept' && seen.members.length > 1
  return asJson({ ...seen, isDown: seen.isDown && !hasQuorum, target })
}

/** Guards can run the commands of a custom kind, but only the step's own commands belong in its log. */
const withStepLog = ({ record }: ActionExecution, context: ActionContext): ActionContext => ({
  ...context,
  showOutput: record.showOutput,
})

/** Records that the guard passed, or which refusals an operator overrode. */
async function recordGuard(
  { record, request: { overrides = [] } }: ActionExecution,
  { disrupts }: PreparedAction,
  overridden: readonly Refusal[],
): Promise<void> {
  for (const { guard, why } of overridden) {
    const { by = '', comment = '', reason = '' } = overrides.find((one) => one.guard === guard) ?? {}
    await record.guard('guard.overridden', { guard, refusal: why, by, comment, reason })
  }
  if (disrupts && overridden.length === 0) await record.guard('guard.passed', { asked: asJson(disrupts) })
}

async function runGate(execution: ActionExecution, prepared: PreparedAction, gate: GateCall): Promise<Json> {
  const { action, attempt, record, onProgress } = execution
  if (action.effect !== 'read')
    throw new InputError(
      `${action.name} cannot be used as a gate: a gate runs its action repeatedly, and this action is not read-only (effect: ${action.effect}).`,
    )
  const look = async (limitMs: number) => {
    record.polled()
    const ms = Math.min(limitMs, action.timeoutMs)
    const output = await withinTime(
      { ms, signal: attempt.signal },
      async (signal) =>
        asJson(await prepared.run(withStepLog(execution, (await contextsFor(execution, signal))()))),
      timedOut(action, ms),
    )
    record.saw(output)
    return output
  }
  return pollGate(gate, { look, signal: attempt.signal, onProgress })
}

function timedOut({ name, effect }: Action, ms: number): () => Error {
  const message = `${name} did not finish within ${ms / 1000} s`
  return () =>
    effect === 'read'
      ? new ActionError(`${message}. Nothing was changed.`)
      : new UnknownOutcomeError(
          `${message}. It may still be running. A retry will reattach to it or detect that it has completed.`,
        )
}

/** Returns a function that creates a context for one part of the step. See `stepReads`. */
async function contextsFor(execution: ActionExecution, signal: AbortSignal): Promise<() => ActionContext> {
  const { request, environment, attempt, action, record, onProgress } = execution
  const { recorder } = record
  const inventory = await environment.inventory()
  requireAvailable(action, request, inventory)
  const repeated = attempt.number > 1 || record.touched
  const { shared } = environment
  const own: OwnParts = {
    run: request.run,
    step: request.job ?? request.step,
    quorum: request.quorum ?? 'kept',
    ...(request.overrides && { overrides: request.overrides }),
    timeoutMs: attempt.timeoutMs ?? action.timeoutMs,
    inventory,
    signal,
    progress: onProgress,
    program: async (program) => {
      if (!program.reads) recorder.touch()
      if (program.reads || !repeated) return runProgram(program, signal)
      throw new UnknownOutcomeError(
        `${action.name} was running on a worker that died. Check what it did, then retry or skip the step.`,
      )
    },
    callExternalActivity: async (call) => {
      if (action.effect !== 'read') recorder.touch()
      if (attempt.callExternalActivity) return attempt.callExternalActivity(call, signal)
      throw new InputError('External activities require Temporal.')
    },
    isRepeated: repeated,
    ...(attempt.lenientScripts && { lenientScripts: true }),
    ...(attempt.isPlanned && { isPlanned: true }),
    ...(attempt.tryPlan && { tryPlan: attempt.tryPlan }),
    ...(attempt.findWaitingRun && { findWaitingRun: attempt.findWaitingRun }),
    http: async (asked) => {
      if (!asked.reads) recorder.touch()
      return environment.http(asked, signal)
    },
    files: {
      async replace(...given) {
        recorder.touch()
        await workerFiles.replace(...given)
      },
      shared: shared && {
        ...shared,
        async keep(edit) {
          recorder.touch()
          await shared.keep(edit)
        },
      },
    },
    ...mergePluginParts(environment.connections.map((one) => one.clients(inventory, recorder))),
  }
  const onCommand = commandObserver(recorder, action)
  const create = completeContexts(environment, own, { attempt: attempt.id, repeated, signal, onCommand })
  const newShare = stepReads(() => record.touched)
  return () => create(newShare())
}

/**
 * Sends a heartbeat with the latest progress about once a second. Actions that finish sooner send none, because their
 * completion would have to wait for the heartbeat response.
 */
function startHeartbeat(attempt: Attempt, isLogHanging: () => boolean) {
  let shown: Progress | null = null
  const latest = () => (isLogHanging() ? waitingProgress(shown?.auditOutage) : shown)
  const timer = setInterval(() => attempt.heartbeat(asJson(latest())), 1000)
  return {
    show(progress: Progress) {
      shown = progress
    },
    stop: () => clearInterval(timer),
  }
}
