import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { ifAnswered } from '../client/errors.ts'

/**
 * Returns the bandwidth limit for transferring a cluster's data, in bytes per second, or 0 for unlimited. The limit
 * protects client traffic, so during a recovery it applies only while some member has a leader.
 */
export async function findBandwidth(context: ActionContext, cluster: Cluster): Promise<number> {
  const { bandwidth = 0, name, members } = cluster
  if (bandwidth === 0 || context.quorum === 'kept') return bandwidth
  const { signal } = context
  const statuses = await Promise.all(
    Object.values(members).map((host) => ifAnswered(context.cluster(name).endpoint(host).status({ signal }))),
  )
  return statuses.some((status) => status !== undefined && status.leader !== '0') ? bandwidth : 0
}
