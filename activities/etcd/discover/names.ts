import { normalAddress } from '../../../dsl/util/address.ts'
import type { Host, Inventory } from '../../../dsl/inventory/inventory.ts'
import { validName } from '../../../dsl/inventory/inventory-schema.ts'
import type { SeenCluster } from './clusters.ts'

/** Returns the host of an inventory at one of these addresses. Several hosts may share an address with other ports. */
export function knownHost(
  { hosts }: Pick<Inventory, 'hosts'>,
  addresses: readonly string[],
  port: number | undefined,
): Host | undefined {
  const wanted = new Set(addresses.map(normalAddress))
  return Object.values(hosts).find(
    ({ address, ssh }) => wanted.has(normalAddress(address)) && (port === undefined || ssh.port === port),
  )
}

/** Returns the first name that is valid and free, or else the last one with a number. */
export function freeName(wanted: readonly string[], taken: ReadonlySet<string>): string {
  const possible = wanted.filter((name) => validName.test(name))
  const free = possible.find((name) => !taken.has(name))
  if (free !== undefined) return free
  const base = possible.at(-1) ?? 'host'
  let number = 2
  while (taken.has(`${base}-${number}`)) number += 1
  return `${base}-${number}`
}

/**
 * Names the clusters: as the inventory that has one of their members on the same host, else as the person wants, else
 * after what runs them.
 */
export function clusterNames(
  clusters: readonly SeenCluster[],
  inventory: Pick<Inventory, 'clusters'>,
  wanted: string | undefined,
): readonly string[] {
  const taken = new Set<string>()
  return clusters.map((cluster) => {
    const known = Object.values(inventory.clusters).find(({ name, members }) =>
      cluster.seats.some(
        ({ member, host }) => !taken.has(name) && host !== undefined && members[member.name] === host.name,
      ),
    )
    const others = new Set([...taken, ...Object.keys(inventory.clusters)])
    const own = wanted ?? usualName(cluster)
    const name =
      known?.name ?? (wanted !== undefined && !taken.has(wanted) ? wanted : freeName([own], others))
    taken.add(name)
    return name
  })
}

/** `etcd-events` for a unit etcd-events.service, and `kubernetes` for a static pod. */
function usualName({ seats }: SeenCluster): string {
  const etcd = seats.find((seat) => seat.etcd !== undefined)?.etcd
  if (etcd?.inside !== undefined) return etcd.inside.toLowerCase()
  if (etcd?.service['manager'] === 'static-pod') return 'kubernetes'
  const [, unit = 'etcd'] = /^(.+)\.service$/.exec(etcd?.service['unit'] ?? '') ?? []
  return unit.replace(/@/g, '-')
}
