import { ActivityFailure } from '@temporalio/common'
import { scheduleActivity } from '@temporalio/workflow'
import type { LockMemo, MarksFound, MarksRequest } from '../contract/lock.ts'
import type { LoadedRun } from '../contract/run-api.ts'

/**
 * Lock leases on a cluster's hosts, which let a run detect runs on other Temporal servers. `worker/locks/marks.ts`
 * maintains them.
 */

const marks = (summary: string, request: MarksRequest, heartbeatTimeout: number, maximumAttempts: number) =>
  scheduleActivity<MarksFound>('quorate.marks', [request], {
    summary,
    startToCloseTimeout: '1h',
    heartbeatTimeout,
    retry: { initialInterval: '300ms', maximumInterval: '5s', maximumAttempts },
  })

export interface LeaseTargets {
  readonly clusters: readonly string[]
  readonly heartbeatTimeoutMs: number
}

/** Returns the clusters that the run locks, or undefined if it locks none. Their hosts need lock leases. */
export function leaseTargetsOf(loaded: LoadedRun, cluster: string | undefined): LeaseTargets | undefined {
  const { marks: isMarking, program, lock, heartbeatTimeoutMs } = loaded
  const clusters = cluster === undefined || program.effect === 'read' ? (lock?.clusters ?? []) : [cluster]
  return isMarking && clusters.length > 0 ? { clusters, heartbeatTimeoutMs } : undefined
}

/** Acquires the lock leases. On failure the run continues, because the worker checks again before the first change. */
export const acquireLeases = ({ clusters, heartbeatTimeoutMs }: LeaseTargets, memo: LockMemo) =>
  orNothing(marks('acquire leases', { op: 'put', clusters, memo }, heartbeatTimeoutMs, 3))

/** Releases the lock leases. Any that are left behind expire, or a worker removes them later. */
export const releaseLeases = ({ clusters, heartbeatTimeoutMs }: LeaseTargets, memo: LockMemo) =>
  orNothing(marks('release lock leases', { op: 'remove', clusters, memo }, heartbeatTimeoutMs, 2))

export const readLeases = ({ clusters, heartbeatTimeoutMs }: LeaseTargets): Promise<MarksFound> =>
  orNothing(marks('check lock leases', { op: 'look', clusters }, heartbeatTimeoutMs, 3))

export async function waitForLeaseRelease({ clusters, heartbeatTimeoutMs }: LeaseTargets): Promise<void> {
  await marks('wait for lock leases', { op: 'await', clusters }, heartbeatTimeoutMs, Infinity)
}

async function orNothing(asked: Promise<MarksFound>): Promise<MarksFound> {
  try {
    return await asked
  } catch (error) {
    if (!(error instanceof ActivityFailure)) throw error
    return {
      unknown:
        'Could not determine whether another Quorate installation is changing the cluster: the hosts could not be queried.',
    }
  }
}
