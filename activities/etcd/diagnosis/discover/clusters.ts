import { isLoopback, normalAddress } from '../../../../dsl/util/address.ts'
import type { EtcdOnHost } from './etcd-on-host.ts'
import type { HostScan } from './host-look.ts'
import {
  addressOf,
  type FoundMember,
  type FoundMembership,
  hostOfUrl,
  membershipWritten,
} from './membership.ts'
import { urlsIn } from '../../config/formats/urls.ts'

/** A host that responded. */
export interface ScannedHost {
  /** Its name in the inventory. */
  readonly name: string
  /** The address that this machine uses to reach the host. */
  readonly address: string
  /** True if the user specified it explicitly. */
  readonly named: boolean
  readonly look: HostScan
  readonly etcds: readonly EtcdOnHost[]
  /** The member list reported by each running etcd. */
  readonly told: ReadonlyMap<EtcdOnHost, FoundMembership>
}

/** A member with its host and etcd instance, if they were found. */
export interface DiscoveredMember {
  readonly member: FoundMember
  readonly host?: ScannedHost
  readonly etcd?: EtcdOnHost
  /** The old address that the other members still use. Set if the host's address changed. `member` has the new URLs. */
  readonly former?: string
}

export interface SeenCluster {
  readonly seats: readonly DiscoveredMember[]
  /** False if no member reported the member list, so the list was taken from `initial-cluster`. */
  readonly certain: boolean
}

/** Groups the members reported by the hosts into clusters. */
export function groupIntoClusters(hosts: readonly ScannedHost[]): readonly SeenCluster[] {
  const anyRuns = hosts.some(({ etcds }) => etcds.some(({ process }) => process !== undefined))
  const memberships = hosts.flatMap((host) =>
    host.etcds.flatMap((etcd) => {
      // If a cluster is running, a stopped etcd's configuration is left over from an earlier cluster.
      const counts = anyRuns ? etcd.process !== undefined : isUsed(host, etcd)
      const told = host.told.get(etcd) ?? (counts ? membershipWritten(etcd) : undefined)
      return told === undefined || told.members.length === 0 ? [] : [{ host, ...told }]
    }),
  )
  const taken = new Set<string>()
  const surest = memberships.toSorted(
    (one, other) => Number(other.certain) - Number(one.certain) || other.members.length - one.members.length,
  )
  return surest.flatMap(({ host, members, certain }) => {
    const places = members.flatMap(({ peerUrls }) => peerUrls.map((url) => peerKey(host, url)))
    if (places.some((place) => taken.has(place))) return []
    places.forEach((place) => taken.add(place))
    const named = members.toSorted((one, other) => byName(one.name, other.name))
    return [{ seats: named.map((member) => seatOf(hosts, host, member)), certain }]
  })
}

/** `h2` comes before `h10`. */
export const byName = new Intl.Collator('en', { numeric: true }).compare

/** True if an etcd is running or has data. Otherwise its configuration may be a leftover. */
export const isUsed = (host: ScannedHost, etcd: EtcdOnHost): boolean =>
  etcd.process !== undefined || dataOwner(host, etcd) !== undefined

/** Returns the owner of etcd's data as USER:GROUP, or `undefined` if there is no data. */
export const dataOwner = ({ look }: ScannedHost, { dataDir }: EtcdOnHost): string | undefined =>
  dataDir === undefined ? undefined : look.data.get(dataDir)

/** Returns a unique key for a peer URL. A loopback URL is qualified by host, because it differs from host to host. */
const peerKey = (host: ScannedHost, url: string): string =>
  isLoopback(hostOfUrl(url)) ? `${host.name} ${url}` : url

function seatOf(hosts: readonly ScannedHost[], teller: ScannedHost, member: FoundMember): DiscoveredMember {
  const possible = member.peerUrls.some((url) => isLoopback(hostOfUrl(url))) ? [teller] : hosts
  const all = possible.flatMap((host) => host.etcds.map((etcd) => ({ host, etcd })))
  const known = all.filter(({ etcd: { settings } }) =>
    urlsIn(settings.get('initial-advertise-peer-urls')).some((url) => member.peerUrls.includes(url)),
  )
  const here = all.filter(
    ({ host, etcd }) => livesAt(host, member) && ['', member.name].includes(etcd.settings.get('name') ?? ''),
  )
  const found = [...known, ...here]
  const best = found.find(({ etcd }) => etcd.process !== undefined) ?? found[0]
  if (best) return { member, ...best }
  const host = possible.find((each) => livesAt(each, member))
  const moved = all.find(({ host: on, etcd }) => isMemberItself(on.told.get(etcd), etcd, member))
  if (host === undefined && moved) {
    const urls = (flag: string) => urlsIn(moved.etcd.settings.get(flag))
    const now = { peerUrls: urls('initial-advertise-peer-urls'), clientUrls: urls('advertise-client-urls') }
    return { member: { ...member, ...now }, ...moved, former: addressOf(member) }
  }
  return { member, ...(host && { host }) }
}

/** True if an etcd has the member's name and lists that member with the same URLs. */
function isMemberItself(told: FoundMembership | undefined, { settings }: EtcdOnHost, member: FoundMember) {
  const own = told?.members.find(({ name }) => name === settings.get('name'))
  return own?.name === member.name && own.peerUrls.join() === member.peerUrls.join()
}

const livesAt = (host: ScannedHost, { peerUrls }: FoundMember): boolean =>
  peerUrls.some((url) => isAt(host, hostOfUrl(url)))

/** True if an address belongs to a host. */
export function isAt({ address, look }: Pick<ScannedHost, 'address' | 'look'>, wanted: string): boolean {
  return [address, ...look.addresses].some((each) => normalAddress(each) === wanted)
}
