import { ActivityFailure } from '@temporalio/common'
import { proxyActivities, sleep } from '@temporalio/workflow'
import { failure } from './end-failure.ts'
import { whatDiffers } from './fingerprint.ts'
import type { ClusterRequest, ClusterSnapshot, Plan } from '../contract/plan.ts'
import { memoOf } from './run-memo.ts'
import type { RunIdentity } from '../contract/ports.ts'

type Activities = { readonly 'quorate.cluster': (request: ClusterRequest) => Promise<ClusterSnapshot> }

const { 'quorate.cluster': readCluster } = proxyActivities<Activities>({
  startToCloseTimeout: '1m',
  retry: { initialInterval: '500ms', maximumInterval: '10s', nonRetryableErrorTypes: ['InputError'] },
})

const { 'quorate.cluster': tryCluster } = proxyActivities<Activities>({
  startToCloseTimeout: '1m',
  retry: { initialInterval: '500ms', maximumAttempts: 4, nonRetryableErrorTypes: ['InputError'] },
})

/**
 * Fails the run if the cluster has changed since the plan was created. Called with the lock held, before the first
 * step.
 */
export async function requireSameCluster({ id, key, cluster }: RunIdentity): Promise<void> {
  const { plan } = memoOf()
  const { fingerprint: planned } = plan ?? {}
  if (plan === undefined || planned === undefined || cluster === undefined) return
  const differencesNow = async (): Promise<readonly string[]> => {
    const { fingerprint } = await readCluster({ cluster, carries: { run: id, key, plan: plan.sha256 } })
    return whatDiffers(planned, fingerprint)
  }
  let differences = await differencesNow()
  if (differences.length > 0) differences = await onceMore(differencesNow)
  if (differences.length === 0) return
  throw failure(
    'InputError',
    `${cluster} has changed since the plan: ${differences.join('; ')}. Nothing was changed. Create a new plan (\`quorate plan\`) and review the differences.`,
  )
}

/** Lists the differences between a cluster and a plan. An unreadable cluster counts as different. */
export async function changesSincePlan({ cluster, fingerprint: planned }: Plan): Promise<readonly string[]> {
  if (cluster === undefined) return []
  const changesNow = async (): Promise<readonly string[]> => {
    const now = await tryCluster({ cluster }).catch((error: unknown) => {
      if (error instanceof ActivityFailure) return undefined
      throw error
    })
    if (planned && now) return whatDiffers(planned, now.fingerprint).map((one) => `In ${cluster}, ${one}.`)
    return [`The state of ${cluster} could not be read ${now ? 'when the run was planned' : 'at the start'}.`]
  }
  const changes = await changesNow()
  return changes.length === 0 ? [] : onceMore(changesNow)
}

/** A member may just have been slow to respond. */
async function onceMore(read: () => Promise<readonly string[]>): Promise<readonly string[]> {
  await sleep(2000, { summary: 'read the cluster again' })
  return read()
}
