import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { ifAnswered } from '../client/errors.ts'

/**
 * Returns the most bytes a second for a transfer of a cluster's data, or 0 for no limit. The limit spares clients, so a
 * recovery keeps to it only while a member has a leader.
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
