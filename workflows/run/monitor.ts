import { ActivityFailure, ApplicationFailure, TimeoutFailure } from '@temporalio/common'
import { ActivityCancellationType, CancellationScope, scheduleActivity } from '@temporalio/workflow'
import { type Availability, availabilityIn } from '../../views/availability.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import type { MonitorRequest, RunIdentity } from '../contract/ports.ts'
import { memoOf } from './run-memo.ts'
import type { RunSession } from './run-session.ts'

/** The activity that runs beside the steps: it reads the members, and may measure the availability. */
export interface Monitor {
  /** Ends the activity, and returns the availability if it was measured. It can be called twice. */
  end(): Promise<Availability | undefined>
  /** Starts the activity again after `end`, from the figures so far. */
  again(measured: Availability | undefined): void
}

/** Starts the activity if the memo or the inventory asks for it. */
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

/** The cluster of the run. A runbook that only reads may have it as an input instead of at its top. */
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
      unmeasured('this runbook has no `cluster` at its top, and not exactly one cluster among its inputs'),
    ),
  again: () => undefined,
}

/** A cancelled probe is waited for, because it returns its figures. */
function scheduled(request: MonitorRequest, heartbeatTimeoutMs: number): Pick<Monitor, 'end'> {
  const { TRY_CANCEL, WAIT_CANCELLATION_COMPLETED } = ActivityCancellationType
  const { cluster, probe } = request
  const scope = new CancellationScope()
  const over = scope
    .run(() =>
      scheduleActivity<Availability | null>(probe ? 'quorate.probe' : 'quorate.watch', [request], {
        summary: `${cluster}: ${probe ? 'measure how available it is' : 'watch the members'}`,
        startToCloseTimeout: '30 days',
        heartbeatTimeout: heartbeatTimeoutMs,
        cancellationType: probe ? WAIT_CANCELLATION_COMPLETED : TRY_CANCEL,
        // Retried without a limit. Each try continues from the last heartbeat.
        retry: { initialInterval: 1000, backoffCoefficient: 2, maximumInterval: 10_000 },
      }),
    )
    .then(
      (answer) => answer ?? undefined,
      (error: unknown) => (probe ? lastFigures(error, request) : undefined),
    )
  return {
    end() {
      scope.cancel()
      return over
    },
  }
}

/** The figures of a probe that failed: those of its last heartbeat. */
function lastFigures(error: unknown, { before }: MonitorRequest): Availability {
  const cause = error instanceof ActivityFailure ? error.cause : undefined
  const details: unknown = cause instanceof TimeoutFailure ? cause.lastHeartbeatDetails : undefined
  const stopped =
    cause instanceof ApplicationFailure
      ? `the probe failed: ${cause.message}`
      : 'the worker of the probe was gone when the run ended'
  const last = availabilityIn(details) ?? before
  return last === undefined ? unmeasured(stopped) : { ...last, stopped }
}

function unmeasured(stopped: string): Availability {
  const nothing = { acknowledged: 0, failed: {}, longestGapMs: 0, unavailableMs: 0 }
  const now = Date.now()
  return {
    cluster: '',
    sinceMs: now,
    untilMs: now,
    notMeasuredMs: 0,
    writes: nothing,
    reads: nothing,
    stopped,
  }
}
