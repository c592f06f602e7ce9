import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { DiscoveredMember, SeenCluster } from './clusters.ts'
import { freeName } from './names.ts'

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
  const found = host && Object.hasOwn(hosts, host.name) ? hosts[host.name] : undefined
  if (host === undefined || found === undefined) return undefined
  return Object.values(clusters)
    .flatMap(({ members }) => Object.entries(members))
    .filter(([name]) => name === member.name)
    .map(([, on]) => hosts[on])
    .find(
      (entry) =>
        entry?.ssh.port === found.ssh.port &&
        entry.ssh.via === found.ssh.via &&
        entry.address === found.address,
    )?.name
}
