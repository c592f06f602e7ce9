import type { Cluster, Inventory } from '../../../../dsl/inventory/inventory.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { serviceManager } from '../../access/managers/manager.ts'

/** Returns the other members, in any cluster, that share this host's binDir, formatted as "NAME of CLUSTER". */
export function membersSharing({ clusters }: Inventory, own: Cluster, host: string): readonly string[] {
  const { address, binDir } = layoutOn(own, host)
  return Object.values(clusters).flatMap(({ name, members, etcd }) =>
    Object.entries(members)
      .filter(([, on]) => name !== own.name || on !== host)
      .filter(([, on]) => etcd[on]?.address === address && etcd[on].binDir === binDir)
      .filter(([, on]) => etcd[on] && !serviceManager(etcd[on].service).needsProgramsBrought)
      .map(([member]) => `${member} of ${name}`),
  )
}

/** Returns a warning for each binDir in a cluster that several members share. */
export function sharingWarnings(inventory: Inventory, cluster: Cluster, version: string): readonly string[] {
  const groups = Object.entries(cluster.members).map(([member, host]) =>
    [`${member} of ${cluster.name}`, ...membersSharing(inventory, cluster, host)].toSorted(),
  )
  const texts = groups
    .filter((group) => group.length > 1)
    .map(
      (group) =>
        `${group.join(', ')} share the same binaries. Once the first is switched, each of them will run ${version} the next time it starts, including after a crash or reboot.`,
    )
  return [...new Set(texts)]
}
