import { setTimeout as sleep } from 'node:timers/promises'
import { bracketed } from '../../../dsl/text/address.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../action/action.ts'
import type { SeatFacts } from '../client/sweep.ts'
import { sweep } from '../client/sweep.ts'
import type { EtcdErrorCode } from '../client/errors.ts'
import { RefusedError } from '../../common/failure.ts'
import { portsSeenFrom } from '../../host/look/ports.ts'
import { ifAsked, reachedBy } from '../look/reached-by.ts'
import { clusterNamed, layoutOn } from '../../common/look-up.ts'
import { isMadeBy } from '../../host/look/made-by-run.ts'

/**
 * Checks that the quorum is lost, before a destructive action in a run for such a cluster. Asks every member. Throws
 * `RefusedError` if a member has a leader or reads through the quorum. Without this check a run could destroy a healthy
 * majority.
 */
export async function guardQuorumLost(context: ActionContext, name: string): Promise<void> {
  const cluster = clusterNamed(context.inventory, name)
  const seats = await sweep(cluster, context.cluster(name), {}, { signal: context.signal })
  const own = await Promise.all(seats.map((seat) => isOwn(context, cluster, seat)))
  const others = seats.filter((_, at) => !own[at])
  const refusal = await whyNotLost(context, cluster, others)
  if (refusal === undefined) return
  throw new RefusedError(
    `${name} has not lost its quorum: ${refusal} Nothing was done. Use a runbook for a working cluster, such as etcd-replace-member.`,
    { guard: 'living' },
  )
}

/**
 * Returns why the quorum may still live, as a sentence, or `undefined` if it is lost. Asks every member, and about the
 * members that do not answer it asks every other host.
 */
export async function whyNotLost(
  context: ActionContext,
  cluster: Cluster,
  seats: readonly SeatFacts[],
): Promise<string | undefined> {
  return whyQuorumLives(seats) ?? (await whySilentOnlyHere(context, cluster, seats))
}

/** Returns true for a member that this run restored. The run may stop it again to roll back. */
async function isOwn(
  context: ActionContext,
  cluster: Cluster,
  { host, status }: SeatFacts,
): Promise<boolean> {
  if (status === undefined) return false
  return isMadeBy(context.host(host), layoutOn(cluster, host).dataDir, context.run)
}

/**
 * Looks for a member that does not answer this machine but may serve other hosts, for example because of a certificate
 * or a firewall. Returns the first one as a sentence.
 */
async function whySilentOnlyHere(
  context: ActionContext,
  cluster: Cluster,
  seats: readonly SeatFacts[],
): Promise<string | undefined> {
  const silent = seats.filter(({ status }) => status === undefined)
  const reasons = await Promise.all(
    silent.map(async (seat) => whyTurnedAway(seat) ?? (await whyCutOff(context, cluster, seat))),
  )
  return reasons.find((why) => why !== undefined)
}

/** Returns the reason why a running member rejects this machine, or `undefined` if it does not answer at all. Pure. */
export function whyTurnedAway({ member, host, failure }: SeatFacts): string | undefined {
  if (failure === undefined || !rejections.has(failure.code)) return undefined
  return `${member} on ${host} runs but rejects requests from this machine, so it may still have a quorum: ${failure.message} Fix that first${failure.code === 'certificateExpired' ? ' (etcd-renew-certificates)' : ''}.`
}

const rejections: ReadonlySet<EtcdErrorCode> = new Set([
  ...(['certificateExpired', 'unknownAuthority', 'nameNotInCertificate', 'certificateWanted'] as const),
  ...(['certificateRefused', 'certificateUnusable', 'tlsBroken'] as const),
  ...(['permissionDenied', 'notAuthenticated', 'wrongPassword'] as const),
])

/**
 * Finds out whether a silent member is only cut off from this machine. Its own host is asked first; if the host does
 * not answer either, the other hosts say whether the member still accepts connections.
 */
async function whyCutOff(
  context: ActionContext,
  cluster: Cluster,
  { member, host, failure }: SeatFacts,
): Promise<string | undefined> {
  const { address, clientPort } = layoutOn(cluster, host)
  const asked = ifAsked(context, host, () =>
    portsSeenFrom(context.host(host), [{ address, port: clientPort }]),
  )
  // The others are asked before a silent host times out, so that the timeouts do not add up.
  const answered = await Promise.race([asked, sleep(500, undefined, { ref: false })])
  const [own, others] = await Promise.all([asked, answered ? [] : reachedBy(context, cluster, host)])
  if (own === undefined)
    return others.length === 0
      ? undefined
      : `${member} on ${host} accepts connections from ${others.join(', ')}, but neither it nor its host answers this machine. It may still serve the others. Make ${host} reachable, or shut it down; acknowledgeUnreachable is not enough here.`
  if (own[0] !== 'open' || failure?.code === 'noAnswerInTime') return undefined
  return `${member} on ${host} accepts connections on its client port ${bracketed(address)}:${clientPort} there, but not from this machine. It may still serve the others. Make it reachable, or stop it by hand.`
}

/** Returns the members that have a leader or read through the quorum, as a sentence, or `undefined`. Pure. */
export function whyQuorumLives(seats: readonly SeatFacts[]): string | undefined {
  const signs = seats.flatMap(({ member, host, status, reads }) => [
    ...(status !== undefined && status.leader !== '0'
      ? [`${member} on ${host} ${status.leader === status.memberId ? 'leads' : `is led by ${status.leader}`}`]
      : []),
    ...(reads ? [`${member} on ${host} serves reads through the quorum`] : []),
  ])
  return signs.length === 0 ? undefined : `${signs.join('; ')}.`
}
