import { ActivityFailure } from '@temporalio/common'
import { proxyActivities } from '@temporalio/workflow'
import type { LockMemo, MarksFound, MarksRequest } from '../contract/lock.ts'
import type { LoadedRun } from '../contract/run-api.ts'

/** The marks on a cluster's hosts, by which a run sees those of other Temporal servers. `worker/locks/marks.ts` keeps them. */

type MarkActivities = { readonly 'quorate.marks': (request: MarksRequest) => Promise<MarksFound> }

const marks = (summary: string, heartbeatTimeout: number, maximumAttempts = Infinity) =>
  proxyActivities<MarkActivities>({
    summary,
    startToCloseTimeout: '1h',
    heartbeatTimeout,
    retry: { initialInterval: '300ms', maximumInterval: '5s', maximumAttempts },
  })['quorate.marks']

export interface Marking {
  readonly clusters: readonly string[]
  readonly heartbeatTimeoutMs: number
}

/** Returns the clusters whose hosts a run marks: those that it locks. Undefined if there are none. */
export function markingOf(loaded: LoadedRun, cluster: string | undefined): Marking | undefined {
  const { marks: isMarking, program, lock, heartbeatTimeoutMs } = loaded
  const clusters = cluster === undefined || program.effect === 'read' ? (lock?.clusters ?? []) : [cluster]
  return isMarking && clusters.length > 0 ? { clusters, heartbeatTimeoutMs } : undefined
}

/** Without an answer the run goes on, because the worker asks again before the first change. */
export const putMarks = ({ clusters, heartbeatTimeoutMs }: Marking, memo: LockMemo): Promise<MarksFound> =>
  orNothing(marks('mark the hosts', heartbeatTimeoutMs, 3)({ op: 'put', clusters, memo }))

/** Marks that stay are removed by a worker later, or expire. */
export const removeMarks = ({ clusters, heartbeatTimeoutMs }: Marking, memo: LockMemo): Promise<MarksFound> =>
  orNothing(marks('remove the marks from the hosts', heartbeatTimeoutMs, 2)({ op: 'remove', clusters, memo }))

export const readMarks = ({ clusters, heartbeatTimeoutMs }: Marking): Promise<MarksFound> =>
  orNothing(marks('look for another Quorate', heartbeatTimeoutMs, 3)({ op: 'look', clusters }))

export async function untilUnmarked({ clusters, heartbeatTimeoutMs }: Marking): Promise<void> {
  await marks('wait for another Quorate', heartbeatTimeoutMs)({ op: 'await', clusters })
}

async function orNothing(asked: Promise<MarksFound>): Promise<MarksFound> {
  try {
    return await asked
  } catch (error) {
    if (!(error instanceof ActivityFailure)) throw error
    return {
      unknown: 'It is unknown whether another Quorate is changing the cluster: the hosts could not be asked.',
    }
  }
}
