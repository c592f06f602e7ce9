import type { FoundCluster } from './found-inventory.ts'
import { layoutOfMember } from './cluster-layout.ts'
import {
  byName,
  dataOwner,
  type DiscoveredMember,
  isUsed,
  type ScannedHost,
  type SeenCluster,
} from './clusters.ts'
import { systemsAround } from './systems.ts'
import type { SourcedValue } from './told.ts'

/** A value for the inventory, with the host that it belongs to. */
export interface HostSourcedValue extends SourcedValue {
  readonly where: string
}

interface Around {
  readonly hosts: readonly ScannedHost[]
  /** The member hosts that did not respond, with their names in the inventory. */
  readonly absent: ReadonlyMap<DiscoveredMember, { readonly name: string }>
  /** The names of the member hosts that responded. */
  readonly entries: ReadonlyMap<DiscoveredMember, string>
  /** False if there are other clusters that an unused host could belong to. */
  readonly takesSpares: boolean
  /** Hosts whose etcd setup is already described in the inventory. */
  readonly described: ReadonlySet<string>
}

/** Converts a cluster into its inventory entry, with the source of each value. */
export function clusterEntryOf(
  cluster: SeenCluster,
  { hosts, absent, entries, takesSpares, described }: Around,
): { readonly found: FoundCluster; readonly values: readonly HostSourcedValue[] } {
  const hostOf = (seat: DiscoveredMember) => entries.get(seat) ?? absent.get(seat)?.name
  const seats = cluster.seats.flatMap((seat) => {
    const on = hostOf(seat)
    return on === undefined || seat.member.name === '' ? [] : [{ seat, on }]
  })
  const sorted = hosts.toSorted((one, other) => byName(one.name, other.name))
  const after = systemsAround(cluster, sorted)
  const systems = new Set([...after.haproxy, ...after.kubeApiserver].map(({ host }) => host))
  const by = cluster.seats.find(({ etcd }) => etcd?.inside)?.etcd?.inside?.toLowerCase()
  const free = hosts.filter(
    (host) => takesSpares && !by && host.named && isFree(host) && !systems.has(host.name),
  )
  const told = [
    ...seats.map(({ seat, on }) => ({ on, layout: layoutOfMember(seat, cluster) })),
    ...free.map((host) => ({
      on: host.name,
      layout: [...spareLayout(host, cluster), ...(described.has(host.name) ? [] : ownerFor(host, cluster))],
    })),
  ]
  const etcd = told.map(
    ({ on, layout }) => [on, Object.fromEntries(layout.map(({ key, value }) => [key, value]))] as const,
  )
  return {
    found: {
      members: Object.fromEntries(seats.map(({ seat, on }) => [seat.member.name, on])),
      spares: free.map(({ name }) => name),
      etcd: Object.fromEntries(etcd),
      ...(by && { managed: { by } }),
      ...(after.haproxy.length + after.kubeApiserver.length > 0 && { after }),
    },
    values: told.flatMap(({ on, layout }) => layout.map((each) => ({ where: on, ...each }))),
  }
}

/** True if a host has neither a running etcd nor etcd data. */
const isFree = (host: ScannedHost): boolean => !host.etcds.some((etcd) => isUsed(host, etcd))

/** Picks a spare's etcd service. If there are several, prefers the service manager that the members use. */
const spareEtcd = ({ etcds }: ScannedHost, cluster: SeenCluster) =>
  etcds.find(({ service }) => managersOf(cluster).has(service['manager'])) ?? etcds[0]

/**
 * Returns a spare's layout. If the spare has the same systemd service as a member but no URLs configured, it gets that
 * member's configuration file and data directory paths.
 */
function spareLayout(host: ScannedHost, cluster: SeenCluster): readonly SourcedValue[] {
  const { layout = [], service, settings } = spareEtcd(host, cluster) ?? {}
  const model = cluster.seats.find(
    ({ etcd }) => JSON.stringify(etcd?.service) === JSON.stringify(service),
  )?.etcd
  const lacksUrls = settings?.has('initial-advertise-peer-urls') === false
  if (model === undefined || !lacksUrls || service?.['manager'] !== 'systemd') return layout
  const isShared = ({ key }: SourcedValue) => key === 'config' || key === 'dataDir'
  return [...layout.filter((one) => !isShared(one)), ...model.layout.filter(isShared)]
}

/** Copies the data owner from a member, since a spare has no data. Not needed for systemd units and static pods. */
function ownerFor(host: ScannedHost, cluster: SeenCluster): readonly SourcedValue[] {
  if (/^(systemd|static-pod)$/.test(spareEtcd(host, cluster)?.service['manager'] ?? '')) return []
  if (managersOf(cluster).has('static-pod')) return []
  const owners = cluster.seats.flatMap(({ host: on, etcd }) => {
    const owner = on && etcd && dataOwner(on, etcd)
    return owner === undefined ? [] : [{ key: 'owner', value: owner, from: `the data on ${on?.name ?? ''}` }]
  })
  return owners.slice(0, 1)
}

/** Returns the service managers of the members. */
export const managersOf = ({ seats }: SeenCluster): ReadonlySet<string | undefined> =>
  new Set(seats.flatMap(({ etcd }) => (etcd ? [etcd.service['manager']] : [])))
