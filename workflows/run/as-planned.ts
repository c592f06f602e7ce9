import { proxyActivities, sleep } from '@temporalio/workflow'
import { failure } from './end-failure.ts'
import { whatDiffers } from './fingerprint.ts'
import type { ClusterRequest, ClusterSnapshot } from '../contract/plan.ts'
import { memoOf } from './run-memo.ts'
import type { RunIdentity } from '../contract/ports.ts'

type Activities = { readonly 'quorate.cluster': (request: ClusterRequest) => Promise<ClusterSnapshot> }

const { 'quorate.cluster': readCluster } = proxyActivities<Activities>({
  startToCloseTimeout: '1m',
  retry: { initialInterval: '500ms', maximumInterval: '10s', nonRetryableErrorTypes: ['InputError'] },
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
  if (differences.length > 0) {
    // A member may just have been slow to respond, so read the cluster once more.
    await sleep(lateMs, { summary: 'read the cluster again' })
    differences = await differencesNow()
  }
  if (differences.length === 0) return
  throw failure(
    'InputError',
    `${cluster} has changed since the plan: ${differences.join('; ')}. Nothing was changed. Create a new plan (\`quorate plan\`) and review the differences.`,
  )
}

const lateMs = 2000
