import type { ClusterRequest, ClusterSnapshot } from '../../../workflows/contract/plan.ts'
import type { Environment } from '../action/environment.ts'
import { asJson } from '../../common/as-json.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { kindOf } from './kind-of.ts'
import { createReadingContext } from './reading-context.ts'

/**
 * Returns a cluster's model and fingerprint, for creating or executing a plan. Throws `InputError` if the
 * cluster is not in the inventory.
 */
export async function takeClusterSnapshot(
  environment: Environment,
  { cluster: name, carries }: ClusterRequest,
  signal: AbortSignal,
): Promise<ClusterSnapshot> {
  const run = { id: carries?.run ?? '', key: carries?.key ?? '', runbook: '', hash: '', cluster: name }
  const context = await createReadingContext(environment, { run }, signal)
  const cluster = clusterNamed(context.inventory, name)
  const snapshot = await kindOf(environment, context.inventory, name).snapshot(context, cluster)
  if (carries !== undefined)
    await environment.record.append([
      {
        run: carries.key ?? carries.run,
        workflow: carries.run,
        id: 'run.planned',
        at: new Date().toISOString(),
        name: 'run.planned',
        data: { plan: carries.plan, fingerprint: asJson(snapshot.fingerprint) },
      },
    ])
  return snapshot
}
