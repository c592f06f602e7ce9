import type { Cluster, EtcdLayout, Inventory } from '../../../dsl/inventory/inventory.ts'
import { InputError } from '../../common/failure.ts'
import { clusterNamed, onHost } from '../../common/look-up.ts'

/** Returns a cluster that runs etcd. */
export function etcdClusterNamed(inventory: Inventory, name: string): Cluster {
  const cluster = clusterNamed(inventory, name)
  if (cluster.kind === undefined) return cluster
  throw new InputError(`${name} runs ${cluster.kind}, and this action is for etcd.`)
}

/** Returns the settings of etcd on a host of the cluster, spares included. */
export const layoutOn = (cluster: Cluster, host: string): EtcdLayout => onHost(cluster, cluster.etcd, host)
