import type { FoundCluster } from '../../../dsl/inventory/found-inventory.ts'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { layoutOfSeat } from './cluster-layout.ts'
import {
  type AskedHost,
  byName,
  dataOwner,
  hostnameOf,
  isUsed,
  type DiscoveredMember,
  type SeenCluster,
} from './clusters.ts'
import { systemsAround } from './systems.ts'
import type { Told } from './told.ts'

/** A value for the inventory, with the host that it belongs to. */
export interface ToldValue extends Told {
  readonly where: string
}

interface Around {
  readonly hosts: readonly (AskedHost & { readonly named: boolean })[]
  /** The hosts of members that did not answer, with their names in the inventory. */
  readonly absent: ReadonlyMap<DiscoveredMember, readonly [name: string, host: Host]>
  /** The names of the hosts of members that answered. */
  readonly entries: ReadonlyMap<DiscoveredMember, string>
  /** False if there are other clusters to which a free host could belong. */
  readonly takesSpares: boolean
  /** Hosts for which the inventory says already how they run etcd. */
  readonly described: ReadonlySet<string>
}

/** Describes a cluster in the words of an inventory, with the source of each value. Pure. */
export function drawCluster(
  cluster: SeenCluster,
  { hosts, absent, entries, takesSpares, described }: Around,
): { readonly found: FoundCluster; readonly values: readonly ToldValue[] } {
  const hostOf = (seat: DiscoveredMember) => entries.get(seat) ?? absent.get(seat)?.[0]
  const seats = cluster.seats.flatMap((seat) => {
    const on = hostOf(seat)
    return on === undefined || seat.member.name === '' ? [] : [{ seat, on }]
  })
  const after = systemsAround(
    cluster,
    hosts.toSorted((one, other) => byName(one.name, other.name)),
  )
  const systems = new Set([...after.haproxy, ...after.kubeApiserver].map(({ host }) => host))
  const free = hosts.filter((host) => takesSpares && host.named && isFree(host) && !systems.has(host.name))
  const told = [
    ...seats.map(({ seat, on }) => ({ on, layout: layoutOfSeat(seat, cluster) })),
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
      ...(after.haproxy.length + after.kubeApiserver.length > 0 && { after }),
    },
    values: told.flatMap(({ on, layout }) => layout.map((each) => ({ where: on, ...each }))),
  }
}

export const addressOf = ({ member }: DiscoveredMember): string => hostnameOf(member.peerUrls[0] ?? '')

/** True if no etcd runs on a host and none has left data there. */
const isFree = (host: AskedHost): boolean => !host.etcds.some((etcd) => isUsed(host, etcd))

/** A spare may have several service managers that could start etcd. One that members use counts. */
const spareEtcd = ({ etcds }: AskedHost, cluster: SeenCluster) =>
  etcds.find(({ service }) => managersOf(cluster).has(service['manager'])) ?? etcds[0]

/** A spare with the members' service and no URLs of its own gets its settings where they have theirs. */
function spareLayout(host: AskedHost, cluster: SeenCluster): readonly Told[] {
  const { layout = [], service, settings } = spareEtcd(host, cluster) ?? {}
  const model = cluster.seats.find(
    ({ etcd }) => JSON.stringify(etcd?.service) === JSON.stringify(service),
  )?.etcd
  if (
    model === undefined ||
    settings?.has('initial-advertise-peer-urls') !== false ||
    service?.['manager'] !== 'systemd'
  )
    return layout
  const isShared = ({ key }: Told) => key === 'config' || key === 'dataDir'
  return [...layout.filter((one) => !isShared(one)), ...model.layout.filter(isShared)]
}

/** A spare has no data whose owner could be seen. Only a systemd unit and a static pod tell it too. */
function ownerFor(host: AskedHost, cluster: SeenCluster): readonly Told[] {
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
