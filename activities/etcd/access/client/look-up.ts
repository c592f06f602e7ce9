import type { Cluster, Inventory } from '../../../../dsl/inventory/inventory.ts'
import { InputError } from '../../../common/failure.ts'
import { clusterNamed, onHost } from '../../../common/look-up.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** Returns the named cluster. Throws `InputError` if it is not an etcd cluster. */
export function etcdClusterNamed(inventory: Inventory, name: string): Cluster {
  const cluster = clusterNamed(inventory, name)
  if (cluster.kind === undefined) return cluster
  throw new InputError(`${name} runs ${cluster.kind}, but this action only supports etcd.`)
}

/** Returns the etcd layout on one of the cluster's hosts, including spares. */
export const layoutOn = (cluster: Cluster, host: string): EtcdLayout => onHost(cluster, cluster.etcd, host)
