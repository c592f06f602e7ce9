import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { ifAnswered } from '../client/errors.ts'

/** Returns the status of the member on a host; `undefined` if none answers. */
export function statusOn(cluster: Cluster, host: string, { cluster: etcd, signal }: ActionContext) {
  return ifAnswered(etcd(cluster.name).endpoint(host).status({ signal }))
}
