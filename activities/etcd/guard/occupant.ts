import type { Cluster, EtcdLayout, Host, Inventory } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import type { Identity } from '../host/wal-head.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { readServiceState } from '../managers/manager.ts'
import type { EtcdMember } from '../client/answers.ts'
import { EtcdError, ifAnswered } from '../client/errors.ts'
import { hostOfPeer } from '../client/membership.ts'
import { isRejection } from '../inspect/serving.ts'
import type { Inspection } from '../inspect/inspection.ts'

/** The member that a host runs. */
export interface Occupant {
  /** True if no etcd runs, according to the service manager, the client port and the lock on the database. */
  readonly stopped: boolean
  /** The member that answers on the client port. */
  readonly answers?: Identity
  /** The membership that it reports. */
  readonly members?: readonly Pick<EtcdMember, 'id' | 'peerUrls'>[]
  /** The member that the data directory belongs to. */
  readonly data?: Identity
}

export async function findOccupant(context: ActionContext, name: string, host: string): Promise<Occupant> {
  const layout = layoutOn(clusterNamed(context.inventory, name), host)
  const remote = context.host(host)
  const endpoint = context.cluster(name).endpoint(host)
  const options = { signal: context.signal }
  const [state, { inPlace }, answer, membership] = await Promise.all([
    readServiceState(remote, layout),
    readDataDirectories(remote, layout),
    endpoint.status(options).catch((error: unknown) => {
      if (error instanceof EtcdError) return error
      throw error
    }),
    ifAnswered(endpoint.members(false, options)),
  ])
  const silent = answer instanceof EtcdError && !isRejection(answer)
  const status = answer instanceof EtcdError ? undefined : answer
  return {
    stopped: state === 'stopped' && silent && (inPlace === undefined || inPlace.open === 'no'),
    ...(status && { answers: { memberId: status.memberId, clusterId: status.clusterId } }),
    ...(membership && { members: membership.members }),
    ...(inPlace?.identity && { data: inPlace.identity }),
  }
}

/**
 * Returns the reason why a host's etcd belongs to another cluster than the one a person named, or `undefined` if it
 * does not. Pure. `formerIds` come from `formerIdsOn`.
 */
export function whyForeign(
  { clusterId }: Pick<Inspection, 'clusterId'>,
  name: string,
  { answers, data }: Occupant,
  formerIds: readonly string[] = [],
): string | undefined {
  const found = answers ?? data
  if (found === undefined || found.clusterId === clusterId || formerIds.includes(found.clusterId))
    return undefined
  const whose = answers ? 'etcd there is' : 'the data there belongs to'
  if (clusterId !== '')
    return `${whose} a member of cluster ${found.clusterId}, and ${name} is cluster ${clusterId}. Check which cluster you want.`
  return (
    answers &&
    `${whose} a member of cluster ${found.clusterId}, and no member of ${name} reports its cluster ID.`
  )
}

/**
 * Returns true if the etcd on a host has strayed from this cluster: the serving quorum expects a member there, and
 * the other cluster has no member on another cluster's host. Otherwise the inventory may name the wrong host. Pure.
 */
export function isOwnStray(
  cluster: Cluster,
  { members: views, quorumLives }: Pick<Inspection, 'members' | 'quorumLives'>,
  host: string,
  { answers, members }: Occupant,
): boolean {
  const expected = views.some(
    ({ stray, peerHost, host: asked }) => stray && asked === host && peerHost === host,
  )
  if (quorumLives !== 'yes' || !expected || members === undefined) return false
  return members.every(
    ({ id, peerUrls }) => id === answers?.memberId || hostOfPeer(cluster, { peerUrls }) !== undefined,
  )
}

/** Returns true if the cluster went on without a host. What runs there is a former cluster, with no quorum to protect. */
export const isLeftOut = (
  { leftOut = [] }: Cluster,
  { members }: Pick<Inspection, 'members'>,
  host: string,
): boolean => leftOut.includes(host) && !members.some((view) => (view.peerHost || view.host) === host)

/**
 * Returns the cluster's IDs from before a restore, for a host that the restore left out. Only such a host may have old
 * data.
 */
export const formerIdsOn = ({ leftOut = [], formerIds = [] }: Cluster, host: string): readonly string[] =>
  leftOut.includes(host) ? formerIds : []

/**
 * Returns the name of the member on a host: the one that answers, that owns the data, or that the inspection expects
 * there.
 */
export function memberOn(
  { members }: Pick<Inspection, 'members'>,
  host: string,
  { answers, data }: Occupant,
): string | undefined {
  const byId = (identity: Identity | undefined) =>
    identity && members.find(({ id }) => id === identity.memberId)
  const found = byId(answers) ?? byId(data) ?? members.find((view) => (view.peerHost || view.host) === host)
  return found?.name
}

/**
 * Returns the reason why the etcd on a host may belong to two clusters, or `undefined`. This happens if both have the
 * same service or data directory there in the inventory. Pure.
 */
export function whyShared(inventory: Inventory, cluster: Cluster, host: string): string | undefined {
  const own = layoutOn(cluster, host)
  const others = Object.values(inventory.clusters).filter(
    ({ name, kind }) => name !== cluster.name && kind === undefined,
  )
  for (const other of others) {
    const shared = Object.entries(other.members).find(
      ([, at]) => sameMachine(inventory, host, at) && sameEtcd(own, layoutOn(other, at)),
    )
    if (shared)
      return `${shared[0]} of ${other.name} has the same service or data directory there in the inventory, so it is unclear which of the two runs.`
  }
  return undefined
}

function sameMachine({ hosts }: Inventory, one: string, other: string): boolean {
  const [a, b]: (Host | undefined)[] = [hosts[one], hosts[other]]
  return one === other || (!!a && !!b && a.address === b.address && a.ssh.port === b.ssh.port)
}

function sameEtcd(one: EtcdLayout, other: EtcdLayout): boolean {
  // The way to stop a service does not make it another one.
  const keyOf = ({ service }: EtcdLayout) => JSON.stringify({ ...service, sighup: undefined })
  return one.dataDir === other.dataDir || keyOf(one) === keyOf(other)
}
