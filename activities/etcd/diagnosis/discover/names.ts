import { normalAddress } from '../../../../dsl/util/address.ts'
import type { Host, Inventory } from '../../../../dsl/inventory/inventory.ts'
import { validName } from '../../../../dsl/inventory/inventory-schema.ts'
import type { DiscoveredMember, SeenCluster } from './clusters.ts'
import { own } from '../../../../dsl/util/json.ts'
import { peerUrl } from '../../../../dsl/etcd/layout.ts'

/** Finds the inventory host at one of these addresses. Several hosts can share an address on different SSH ports. */
export function knownHost(
  { hosts }: Pick<Inventory, 'hosts'>,
  addresses: readonly string[],
  port?: number,
): Host | undefined {
  const wanted = new Set(addresses.map(normalAddress))
  return Object.values(hosts).find(
    ({ address, ssh }) => wanted.has(normalAddress(address)) && (port === undefined || ssh.port === port),
  )
}

/** Returns the first valid, unused name. If all valid names are in use, adds a numeric suffix to the last one. */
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
 * Names the clusters. In order of preference: the name of an inventory cluster that has one of the members on the same
 * host, the name that the user requested, or a name derived from the service that runs etcd.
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
    const preferred = wanted ?? usualName(cluster)
    const name =
      known?.name ?? (wanted !== undefined && !taken.has(wanted) ? wanted : freeName([preferred], others))
    taken.add(name)
    return name
  })
}

/** Returns the default cluster name: `etcd-events` for the unit etcd-events.service, `kubernetes` for a static pod. */
function usualName({ seats }: SeenCluster): string {
  const etcd = seats.find((seat) => seat.etcd !== undefined)?.etcd
  if (etcd?.inside !== undefined) return etcd.inside.toLowerCase()
  if (etcd?.service['manager'] === 'static-pod') return 'kubernetes'
  const [, unit = 'etcd'] = /^(.+)\.service$/.exec(etcd?.service['unit'] ?? '') ?? []
  return unit.replace(/@/g, '-')
}

/**
 * Assigns an inventory host name to each member whose machine responded. An inventory host runs only one member of a
 * cluster, so a machine with several members gets one entry per member. Existing entries are kept.
 */
export function hostNames(
  clusters: readonly SeenCluster[],
  inventory: Pick<Inventory, 'hosts' | 'clusters'>,
  used: Iterable<string>,
): ReadonlyMap<DiscoveredMember, string> {
  const taken = new Set([...used, ...Object.keys(inventory.hosts)])
  const names = new Map<DiscoveredMember, string>()
  for (const { seats } of clusters) {
    const here = new Set<string>()
    const give = (seat: DiscoveredMember, name: string | undefined): void => {
      if (name === undefined || here.has(name) || names.has(seat)) return
      names.set(seat, name)
      here.add(name)
      taken.add(name)
    }
    const started = seats.filter(({ member }) => member.name !== '')
    for (const seat of started) give(seat, knownEntry(inventory, seat))
    for (const seat of started) give(seat, seat.host?.name)
    for (const seat of started)
      if (seat.host) give(seat, freeName([seat.host.name, `${seat.host.name}-${seat.member.name}`], taken))
  }
  return names
}

/** Returns a member's existing inventory host, if it is the machine on which the member was found. */
function knownEntry(
  { hosts, clusters }: Pick<Inventory, 'hosts' | 'clusters'>,
  { member, host }: DiscoveredMember,
): string | undefined {
  const found = host && own(hosts, host.name)
  if (found === undefined) return undefined
  // One machine can have several SSH ports. An entry that already has the member's peer URL is right on any of them.
  const hasPeerUrl = ({ name }: Host): boolean =>
    Object.values(clusters).some(({ etcd }) => {
      const layout = own(etcd, name)
      return layout !== undefined && member.peerUrls.includes(peerUrl(layout))
    })
  return Object.values(clusters)
    .map(({ members }) => own(hosts, own(members, member.name) ?? ''))
    .find(
      (entry) =>
        entry !== undefined &&
        (entry.ssh.port === found.ssh.port || hasPeerUrl(entry)) &&
        entry.ssh.via === found.ssh.via &&
        entry.address === found.address,
    )?.name
}
