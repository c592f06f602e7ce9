import type { Membership } from '../../access/client/answers.ts'
import { quorumOf } from '../../quorum/status/assess.ts'
import { inspectCluster } from '../../quorum/status/inspect.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import { hostOfPeer } from '../../access/client/membership.ts'
import type { EtcdHost, ClusterScope } from '../../access/host/etcd-host.ts'

/** A voting member that is about to be stopped, and the member list that it reports. */
export interface Leaving {
  readonly memberId: string
  readonly membership: Membership
}

/**
 * Returns the member serving on a host if it is a voting member. Quorum does not depend on non-voting members or on
 * leftovers of a previous cluster.
 */
export async function readLeavingMember(target: EtcdHost, memberId: string): Promise<Leaving | undefined> {
  const { name: host, cluster, context } = target
  if (cluster.leftOut?.includes(host) && !Object.values(cluster.members).includes(host)) return undefined
  const endpoint = context.cluster(cluster.name).endpoint(host)
  const membership = await ifAnswered(endpoint.members(false, { signal: context.signal }))
  const votes = membership?.members.some((member) => member.id === memberId && !member.isLearner)
  return membership && votes ? { memberId, membership } : undefined
}

/**
 * Checks that the remaining voting members still form a quorum after a stop, because a member may have failed since the
 * guard's check. Returns a description of the problem, or `undefined`. Queries the members twice in case a response is
 * slow.
 */
export async function checkRemainingQuorum(scope: ClusterScope, leaving: Leaving) {
  if ((await shortfall(scope, leaving)) === undefined) return undefined
  const { cluster, context } = scope
  const [why, seen] = await Promise.all([
    shortfall(scope, leaving),
    inspectCluster(cluster, context.cluster(cluster.name), { hash: false, signal: context.signal }),
  ])
  // The stopped member may have belonged to a different cluster and reported that cluster's member list.
  return seen.quorumLives === 'yes' ? undefined : why
}

async function shortfall({ cluster, context }: ClusterScope, { memberId, membership }: Leaving) {
  const etcd = context.cluster(cluster.name)
  const voters = membership.members.filter(({ isLearner }) => !isLearner)
  const others = voters.filter(({ id }) => id !== memberId)
  const alive = await Promise.all(
    others.map(async (member) => {
      const host = hostOfPeer(cluster, member) ?? cluster.members[member.name]
      if (host === undefined) return false
      const status = await ifAnswered(etcd.endpoint(host).status({ signal: context.signal }))
      return status?.memberId === member.id
    }),
  )
  const left = alive.filter(Boolean).length
  const quorum = quorumOf(voters.length)
  if (left >= quorum) return undefined
  const silent = others.filter((_, at) => alive[at] !== true).map(({ name: who, id }) => who || id)
  return `${silent.join(' and ')} stopped responding in the meantime: ${left} of ${voters.length} voting members were left, but quorum requires ${quorum}`
}
