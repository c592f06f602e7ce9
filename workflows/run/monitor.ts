import { ActivityFailure, ApplicationFailure, TimeoutFailure } from '@temporalio/common'
import { ActivityCancellationType, CancellationScope, scheduleActivity } from '@temporalio/workflow'
import { type Availability, availabilityIn, type RequestStats, unmeasured } from '../../views/availability.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import type { MonitorRequest, RunIdentity, StepView } from '../contract/ports.ts'
import { memoOf } from './run-memo.ts'
import type { RunSession } from './run-session.ts'

/** The activity that runs alongside the steps. It watches the members and can measure availability. */
export interface Monitor {
  /** Stops the activity and returns the availability, if measured. Safe to call twice. */
  end(): Promise<Availability | undefined>
  /** Restarts the activity after `end`, continuing from the measurements so far. */
  again(measured: Availability | undefined): void
}

/** Starts the activity if the memo or the inventory enables it. */
export function startMonitor(
  { identity: run }: RunSession,
  loaded: LoadedRun,
  before?: Availability,
): Monitor | undefined {
  const { heartbeatTimeoutMs, probe: byInventory = false } = loaded
  const { probe = byInventory, watch = false } = memoOf()
  if (!probe && !watch) return undefined
  const cluster = clusterOf(run, loaded)
  if (cluster === undefined) return probe ? nothingToMeasure : undefined
  const start = (measured: Availability | undefined) =>
    scheduled({ run, cluster, probe, ...(measured ? { before: measured } : {}) }, heartbeatTimeoutMs)
  let current = start(before)
  return {
    end: () => current.end(),
    again: (measured) => void (current = start(measured)),
  }
}

/** Returns the run's cluster. A read-only runbook may take it as an input instead of declaring it at the top level. */
function clusterOf({ cluster }: RunIdentity, { program, inputs }: LoadedRun): string | undefined {
  if (cluster !== undefined) return cluster
  const given = Object.entries(program.inputs)
    .filter(([, { type }]) => type === 'cluster')
    .map(([name]) => inputs[name])
    .filter((value) => typeof value === 'string')
  const [only, ...others] = new Set(given)
  return others.length === 0 ? only : undefined
}

const nothingToMeasure: Monitor = {
  end: () =>
    Promise.resolve(
      unmeasured(
        'this runbook has no top-level `cluster`, and its inputs do not specify exactly one cluster',
      ),
    ),
  again: () => undefined,
}

/** Schedules the activity. `end` waits for the cancelled probe to finish, so that it can return the measurements. */
function scheduled(first: MonitorRequest, heartbeatTimeoutMs: number): Pick<Monitor, 'end'> {
  const scope = new CancellationScope()
  // Temporal drops the last heartbeat of an activity that is cancelled between two attempts. The run therefore restarts
  // an interrupted probe itself, and keeps its measurements.
  const from = async (request: MonitorRequest, restarts: number): Promise<Availability | undefined> => {
    const restartable = request.probe && restarts < mostRestarts
    const goesOn = () => !scope.consideredCancelled
    try {
      const before = await scheduleMonitor(request, heartbeatTimeoutMs, restartable)
      return before && goesOn() ? await from({ ...request, before }, restarts + 1) : (before ?? undefined)
    } catch (error) {
      if (!request.probe) return undefined
      const cause = error instanceof ActivityFailure ? error.cause : undefined
      const last = cause instanceof TimeoutFailure ? availabilityIn(cause.lastHeartbeatDetails) : undefined
      const latest = { ...request, ...(last && { before: last }) }
      return cause instanceof TimeoutFailure && goesOn()
        ? from(latest, restarts + 1)
        : lastFigures(cause, latest)
    }
  }
  const over = scope.run(() => from(first, 0))
  return {
    end() {
      scope.cancel()
      return over
    },
  }
}

/** Keeps a crashing worker from filling the history of a waiting run. Temporal then does the retries. */
const mostRestarts = 100

const scheduleMonitor = (request: MonitorRequest, heartbeatTimeout: number, restartable: boolean) =>
  scheduleActivity<Availability | null>(request.probe ? 'quorate.probe' : 'quorate.watch', [request], {
    summary: `${request.cluster}: ${request.probe ? 'measure availability' : 'watch the members'}`,
    startToCloseTimeout: '30 days',
    heartbeatTimeout,
    cancellationType: ActivityCancellationType[request.probe ? 'WAIT_CANCELLATION_COMPLETED' : 'TRY_CANCEL'],
    retry: {
      initialInterval: 1000,
      backoffCoefficient: 2,
      maximumInterval: 10_000,
      // Source of the name: `isRetryable` in temporalio/temporal, service/history/workflow/retry.go.
      nonRetryableErrorTypes: restartable ? ['TemporalTimeout:Heartbeat'] : [],
    },
  })

/** Returns the measurements that a failed probe leaves. */
function lastFigures(cause: Error | undefined, { before }: MonitorRequest): Availability {
  const stopped =
    cause instanceof ApplicationFailure
      ? `the probe failed: ${cause.message}`
      : 'the worker running the probe was down when the run finished'
  return before === undefined ? unmeasured(stopped) : { ...before, stopped }
}

/** Annotates the longest availability gaps with the step that was running when each one started. */
export function withSteps(measured: Availability, steps: readonly StepView[]): Availability {
  return { ...measured, writes: during(measured.writes, steps), reads: during(measured.reads, steps) }
}

function during(answered: RequestStats, steps: readonly StepView[]): RequestStats {
  const { longestGapAtMs: atMs } = answered
  const step = atMs === undefined ? undefined : stepAt(atMs, steps)
  return step === undefined ? answered : { ...answered, longestGapDuring: step.summary }
}

/**
 * Returns the innermost step running at `atMs`. Groups start before their steps, so that is the step that started last.
 */
function stepAt(atMs: number, steps: readonly StepView[]): StepView | undefined {
  const under = steps.filter(
    ({ status, startedMs, endedMs = Infinity }) =>
      status !== 'notNeeded' && startedMs !== undefined && startedMs <= atMs && atMs <= endedMs,
  )
  return under.toSorted((a, b) => (a.startedMs ?? 0) - (b.startedMs ?? 0)).at(-1)
}
