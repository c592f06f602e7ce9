import type { ActionContext } from '../../engine/action/action.ts'
import type { Membership } from '../client/answers.ts'
import { quorumOf } from '../inspect/assess.ts'
import { inspectCluster } from '../inspect/inspect.ts'
import { ifAnswered } from '../client/errors.ts'
import { hostOfPeer } from '../client/membership.ts'
import { clusterNamed } from '../../common/look-up.ts'

/** A voter that is about to be stopped, and the membership that it reports. */
export interface Leaving {
  readonly memberId: string
  readonly membership: Membership
}

/**
 * Returns the member that serves on a host if it is a voter. The quorum depends neither on other members nor on what is
 * left of a former cluster.
 */
export async function leavingFrom(
  context: ActionContext,
  cluster: string,
  host: string,
  memberId: string,
): Promise<Leaving | undefined> {
  const { leftOut = [], members } = clusterNamed(context.inventory, cluster)
  if (leftOut.includes(host) && !Object.values(members).includes(host)) return undefined
  const endpoint = context.cluster(cluster).endpoint(host)
  const membership = await ifAnswered(endpoint.members(false, { signal: context.signal }))
  const votes = membership?.members.some((member) => member.id === memberId && !member.isLearner)
  return membership && votes ? { memberId, membership } : undefined
}

/**
 * Checks, after a member was stopped, that the remaining voters are still a quorum, because one of them may have failed
 * since the guard's check. Returns the problem as a sentence, or `undefined`. Asks the voters twice, because one may
 * answer late.
 */
export async function whyNoQuorumLeft(
  context: ActionContext,
  cluster: string,
  leaving: Leaving,
): Promise<string | undefined> {
  if ((await shortfall(context, cluster, leaving)) === undefined) return undefined
  const source = clusterNamed(context.inventory, cluster)
  const [why, seen] = await Promise.all([
    shortfall(context, cluster, leaving),
    inspectCluster(source, context.cluster(cluster), { hash: false, signal: context.signal }),
  ])
  // A member that had strayed counted the voters of its own cluster.
  return seen.quorumLives === 'yes' ? undefined : why
}

async function shortfall(
  context: ActionContext,
  name: string,
  { memberId, membership }: Leaving,
): Promise<string | undefined> {
  const cluster = clusterNamed(context.inventory, name)
  const voters = membership.members.filter(({ isLearner }) => !isLearner)
  const others = voters.filter(({ id }) => id !== memberId)
  const alive = await Promise.all(
    others.map(async (member) => {
      const host = hostOfPeer(cluster, member) ?? cluster.members[member.name]
      if (host === undefined) return false
      const status = await ifAnswered(context.cluster(name).endpoint(host).status({ signal: context.signal }))
      return status?.memberId === member.id
    }),
  )
  const left = alive.filter(Boolean).length
  const quorum = quorumOf(voters.length)
  if (left >= quorum) return undefined
  const silent = others.filter((_, at) => alive[at] !== true).map(({ name: who, id }) => who || id)
  return `${silent.join(' and ')} stopped answering meanwhile: ${left} of ${voters.length} voters were left, and the quorum is ${quorum}`
}
