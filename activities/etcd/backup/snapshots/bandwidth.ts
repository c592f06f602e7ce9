import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { memberHosts } from '../../access/host/etcd-host.ts'
import { askStatus } from './member-status.ts'

/**
 * Returns the bandwidth limit for transferring a cluster's data, in bytes per second, or 0 for unlimited. The limit
 * protects client traffic, so during a recovery it applies only while some member has a leader.
 */
export async function findBandwidth(context: ActionContext, cluster: Cluster): Promise<number> {
  const { bandwidth = 0 } = cluster
  if (bandwidth === 0 || context.quorum === 'kept') return bandwidth
  const statuses = await Promise.all(memberHosts(cluster, context).map(askStatus))
  return statuses.some((status) => status !== undefined && status.leader !== '0') ? bandwidth : 0
}
