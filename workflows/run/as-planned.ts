import { proxyActivities, sleep } from '@temporalio/workflow'
import type { PlanPin } from '../contract/run-api.ts'
import { failure } from './end-failure.ts'
import { whatDiffers } from './fingerprint.ts'
import type { ClusterRequest, ClusterSnapshot, Fingerprint } from '../contract/plan.ts'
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
export async function requireSameCluster(run: RunIdentity): Promise<void> {
  const { plan } = memoOf()
  if (plan?.fingerprint === undefined || run.cluster === undefined) return
  let differences = await differencesNow(plan, plan.fingerprint, run, run.cluster)
  if (differences.length > 0) {
    // A member may just have been slow to respond, so read the cluster once more.
    await sleep(lateMs, { summary: 'read the cluster again' })
    differences = await differencesNow(plan, plan.fingerprint, run, run.cluster)
  }
  if (differences.length === 0) return
  throw failure(
    'InputError',
    `${run.cluster} has changed since the plan: ${differences.join('; ')}. Nothing was changed. Create a new plan (\`quorate plan\`) and review the differences.`,
  )
}

async function differencesNow(
  { sha256 }: PlanPin,
  planned: Fingerprint,
  { id, key }: RunIdentity,
  cluster: string,
): Promise<readonly string[]> {
  const { fingerprint } = await readCluster({ cluster, carries: { run: id, key, plan: sha256 } })
  return whatDiffers(planned, fingerprint)
}

const lateMs = 2000
