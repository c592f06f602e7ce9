import { isLoopback, normalAddress } from '../../../dsl/util/address.ts'
import type { EtcdOnHost } from './etcd-on-host.ts'
import type { HostLook } from './host-look.ts'
import { type FoundMember, type FoundMembership, membershipWritten } from './membership.ts'
import { urlsIn } from '../settings/urls.ts'

/** A host that has answered. */
export interface AskedHost {
  /** Its name in the inventory. */
  readonly name: string
  /** The address by which this machine reaches it. */
  readonly address: string
  readonly look: HostLook
  readonly etcds: readonly EtcdOnHost[]
  /** The membership as each running etcd reported it. */
  readonly told: ReadonlyMap<EtcdOnHost, FoundMembership>
}

/** A member with the host and the etcd that belong to it, as far as they were found. */
export interface DiscoveredMember {
  readonly member: FoundMember
  readonly host?: AskedHost
  readonly etcd?: EtcdOnHost
  /** The address by which the others call it, if its host has another one now. `member` has the new URLs. */
  readonly former?: string
}

export interface SeenCluster {
  readonly seats: readonly DiscoveredMember[]
  /** False if no member told the membership, so that it comes from `initial-cluster`. */
  readonly certain: boolean
}

/** Arranges the members that hosts told into clusters. Pure. */
export function clustersOf(hosts: readonly AskedHost[]): readonly SeenCluster[] {
  const anyRuns = hosts.some(({ etcds }) => etcds.some(({ process }) => process !== undefined))
  const memberships = hosts.flatMap((host) =>
    host.etcds.flatMap((etcd) => {
      // Beside a running cluster, the settings of a stopped etcd are those of a former one.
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
    const places = members.flatMap(({ peerUrls }) => peerUrls.map((url) => placeOf(host, url)))
    if (places.some((place) => taken.has(place))) return []
    places.forEach((place) => taken.add(place))
    const named = members.toSorted((one, other) => byName(one.name, other.name))
    return [{ seats: named.map((member) => seatOf(hosts, host, member)), certain }]
  })
}

/** `h2` comes before `h10`. */
export const byName = new Intl.Collator('en', { numeric: true }).compare

/** True if an etcd runs or has data. The settings of others may be left over. */
export const isUsed = (host: AskedHost, etcd: EtcdOnHost): boolean =>
  etcd.process !== undefined || dataOwner(host, etcd) !== undefined

/** Returns the owner of etcd's data as USER:GROUP, or `undefined` if there is no data. */
export const dataOwner = ({ look }: AskedHost, { dataDir }: EtcdOnHost): string | undefined =>
  dataDir === undefined ? undefined : look.data.get(dataDir)

/** Loopback addresses are others on each host. */
const placeOf = (host: AskedHost, url: string): string =>
  isLoopback(hostnameOf(url)) ? `${host.name} ${url}` : url

/** Returns the host in a URL without brackets; "" for an invalid URL. */
export function hostnameOf(url: string): string {
  return URL.canParse(url) ? normalAddress(new URL(url).hostname) : ''
}

function seatOf(hosts: readonly AskedHost[], teller: AskedHost, member: FoundMember): DiscoveredMember {
  const possible = member.peerUrls.some((url) => isLoopback(hostnameOf(url))) ? [teller] : hosts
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
    return { member: { ...member, ...now }, ...moved, former: hostnameOf(member.peerUrls[0] ?? '') }
  }
  return { member, ...(host && { host }) }
}

/** True if an etcd has the name of a member, and lists that member with the same URLs. */
function isMemberItself(told: FoundMembership | undefined, { settings }: EtcdOnHost, member: FoundMember) {
  const own = told?.members.find(({ name }) => name === settings.get('name'))
  return own?.name === member.name && own.peerUrls.join() === member.peerUrls.join()
}

const livesAt = (host: AskedHost, { peerUrls }: FoundMember): boolean =>
  peerUrls.some((url) => isAt(host, hostnameOf(url)))

/** True if an address belongs to a host. */
export function isAt({ address, look }: Pick<AskedHost, 'address' | 'look'>, wanted: string): boolean {
  return [address, ...look.addresses].some((each) => normalAddress(each) === wanted)
}
