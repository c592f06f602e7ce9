import { isIP } from 'node:net'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { isLoopback, normalAddress } from '../../../../dsl/util/address.ts'
import { ActionError } from '../../../common/failure.ts'
import type { EtcdMember, Membership } from './answers.ts'
import type { CallOptions } from './channel.ts'
import type { EtcdCluster, EtcdEndpoint } from './cluster.ts'
import { ifAnswered } from './errors.ts'
import { mainCluster } from './main-cluster.ts'
import { withKnownNames } from './member-names.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The membership returned by a linearizable read on one host. */
export interface HostMembership {
  readonly host: string
  readonly membership: Membership
}

/** Drops the responses from members of other clusters. Returns `undefined` if the main cluster cannot be determined. */
export function ofMainCluster(answers: readonly HostMembership[]): readonly HostMembership[] | undefined {
  const claims = answers.map((answer) => {
    const { clusterId, answeredBy, members } = answer.membership
    return { answer, clusterId, memberId: answeredBy, members, reads: true }
  })
  return mainCluster(claims, claims.length)?.map(({ answer }) => answer)
}

/** Returns the error message for hosts that belong to different clusters. */
export function whySeveralClusters(name: string, answers: readonly HostMembership[]): string {
  const each = answers.map(({ host, membership }) => `${host} to ${membership.clusterId}`)
  return `The hosts of ${name} belong to different clusters: ${each.join(', ')}. Determine which cluster is the correct one before you change anything.`
}

/** Returns the first response from the main cluster. If no host responds, throws one host's error. */
async function firstOfMainCluster(
  { name }: EtcdCluster,
  hosts: readonly string[],
  ask: (host: string) => Promise<Membership>,
): Promise<HostMembership> {
  const settled = await Promise.allSettled(hosts.map(async (host) => ({ host, membership: await ask(host) })))
  const answers = settled.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
  if (answers.length === 0)
    throw (
      settled.find((one) => one.status === 'rejected')?.reason ??
      new Error('The call has no host. This is a bug in Quorate.')
    )
  const [first] = ofMainCluster(withKnownNames(answers)) ?? []
  if (first) return first
  throw new ActionError(whySeveralClusters(name, answers))
}

/** Does a linearizable read of the membership. Throws `EtcdError` if no host responds. */
export async function readQuorumMembership(
  etcd: EtcdCluster,
  hosts: readonly string[],
  options: CallOptions = {},
): Promise<Membership> {
  return (await firstOfMainCluster(etcd, hosts, (host) => etcd.endpoint(host).members(true, options)))
    .membership
}

/**
 * Does a linearizable read of the membership on every host. Omits hosts that do not respond or belong to a different
 * cluster.
 */
export async function readEveryMembership(
  etcd: EtcdCluster,
  hosts: readonly string[],
  options: CallOptions = {},
): Promise<readonly Membership[]> {
  const asked = hosts.map(async (host) => {
    const membership = await ifAnswered(etcd.endpoint(host).members(true, options))
    return membership ? [{ host, membership }] : []
  })
  const answers = withKnownNames((await Promise.all(asked)).flat())
  return (ofMainCluster(answers) ?? answers).map(({ membership }) => membership)
}

/** Reads the membership after a linearizable key read, because on etcd 3.4 the member list alone may be stale. */
export async function readMembership(endpoint: EtcdEndpoint, options: CallOptions): Promise<Membership> {
  await endpoint.readThroughQuorum(options)
  return endpoint.members(true, options)
}

/** Returns the client for the first host whose member can serve a linearizable read. */
export async function firstServingEndpoint(
  etcd: EtcdCluster,
  hosts: readonly string[],
  options: CallOptions = {},
): Promise<EtcdEndpoint> {
  const { host } = await firstOfMainCluster(etcd, hosts, (each) =>
    readMembership(etcd.endpoint(each), options),
  )
  return etcd.endpoint(host)
}

/** Returns a member's name, or a placeholder containing its ID if it never started and so has no name. */
export const nameOrId = ({ name, id }: Pick<EtcdMember, 'name' | 'id'>): string =>
  name || `(not started ${id})`

/**
 * Returns the inventory host that a member's peer URLs point to, or `undefined`. The scheme is ignored. A DNS name that
 * is not in the inventory is assumed to refer to the host that the inventory assigns to this member. The same applies
 * to `localhost`, but only if no peer on another machine has to reach the member.
 */
export function hostOfPeer(
  cluster: Cluster,
  { peerUrls, name = '' }: Pick<EtcdMember, 'peerUrls'> & { readonly name?: string },
): string | undefined {
  // The inventory of a managed cluster has no peer addresses.
  if (cluster.managed) return Object.hasOwn(cluster.members, name) ? cluster.members[name] : undefined
  const places = peerUrls.flatMap(urlLocations)
  const known = places.map((place) => hostAt(cluster, place, 'peerPort')).find((host) => host !== undefined)
  if (known !== undefined || !Object.hasOwn(cluster.members, name)) return known
  const host = cluster.members[name] ?? ''
  const layout = cluster.etcd[host]
  const mayBeLocal = Object.keys(cluster.members).length === 1 || isLoopback(layout?.address ?? '')
  const isOwn = ({ address }: Place) => isIP(address) === 0 && (mayBeLocal || !isLoopback(address))
  return places.some((place) => place.port === layout?.peerPort && isOwn(place)) ? host : undefined
}

/**
 * Returns true if other machines cannot reach a member: all its peer URLs are loopback, but its host's address is not.
 */
export const isLocalOnly = (cluster: Cluster, host: string, peerUrls: readonly string[]): boolean =>
  peerUrls.length > 0 &&
  peerUrls.flatMap(urlLocations).every(({ address }) => isLoopback(address)) &&
  !isLoopback(cluster.etcd[host]?.address ?? 'localhost')

/** Returns true if a client URL could belong to a host: the port matches and the address is not another machine's. */
export function isClientUrlOf(cluster: Cluster, host: string, url: string): boolean {
  return urlLocations(url).some((place) => {
    if (place.address === normalAddress(cluster.etcd[host]?.clientAddress ?? ''))
      return place.port === cluster.etcd[host]?.clientPort
    const known = hostAt(cluster, place, 'clientPort')
    if (known !== undefined) return known === host
    const { address, port } = place
    const own = isIP(address) === 0 || isLoopback(address) || ['0.0.0.0', '::'].includes(address)
    return own && port === cluster.etcd[host]?.clientPort
  })
}

interface Place {
  readonly address: string
  readonly port: number
}

function urlLocations(url: string): readonly Place[] {
  const [, address, port] = /^\w+:\/\/(.+):(\d+)\/?$/.exec(url) ?? []
  return address === undefined ? [] : [{ address: normalAddress(address), port: Number(port) }]
}

/** Finds a host by its etcd address, falling back to its name. */
function hostAt(
  { etcd }: Cluster,
  { address, port }: Place,
  field: keyof Pick<EtcdLayout, 'peerPort' | 'clientPort'>,
): string | undefined {
  const hosts = Object.entries(etcd).filter(([, layout]) => layout[field] === port)
  const found =
    hosts.find(([, layout]) => normalAddress(layout.address) === address) ??
    hosts.find(([host]) => normalAddress(host) === address)
  return found?.[0]
}
