import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { Refusal } from '../../engine/action/kind.ts'
import type { Answer } from '../../common/answer.ts'
import { RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { isMadeBy } from '../../host/inspect/made-by-run.ts'
import { hostOfPeer } from '../client/membership.ts'
import { type SeatFacts, sweep } from '../client/sweep.ts'
import { readPeerMembership } from '../config/peer-membership.ts'
import { isRejection, quorumOf } from '../inspect/serving.ts'
import { examineSilent, type SilenceFinding } from '../inspect/silent-member.ts'

/** Whether a cluster has lost its quorum. */
export interface QuorumVerdict {
  readonly lost: Answer['is']
  /** Sentences. If the cluster is not `recoverable`, they end with the way out. */
  readonly why: string
  /**
   * The quorum is lost, or could only live with hosts that nobody hears from. No step can touch those, and no new cluster
   * is made until a person has acknowledged them by name.
   */
  readonly recoverable: boolean
  /** The number of voters in the membership, or in the inventory if no member tells it. */
  readonly voters: number
  /** The hosts of members whose state nobody could find out. */
  readonly unseen: readonly string[]
  /** etcd runs on a majority of the hosts without telling its state, so their data may be the newest. */
  readonly majorityRunsUnread: boolean
}

/**
 * Checks that the quorum is lost, before a destructive action in a run for such a cluster. Throws `RefusedError` if it
 * lives, or may live on hosts that the run can touch. Without this check a run could destroy a healthy majority.
 */
export async function guardQuorumLost(context: ActionContext, name: string): Promise<readonly Refusal[]> {
  const cluster = clusterNamed(context.inventory, name)
  const { lost, why, recoverable } = await twiceIfUnknown(context, async () => {
    const untilMs = Date.now() + staleLeaderMs
    for (;;) {
      const seats = await sweepVoters(context, cluster, { patient: true })
      const own = await Promise.all(seats.map((seat) => isOwn(context, cluster, seat)))
      const others = seats.filter((_, at) => !own[at])
      if (!mayHaveStaleLeader(others) || Date.now() > untilMs) return examineSeats(context, cluster, others)
      await sleep(500, undefined, { signal: context.signal })
    }
  })
  if (recoverable) return []
  throw new RefusedError(
    lost === 'no'
      ? `${name} has not lost its quorum: ${why} Nothing was done. Use a runbook for a working cluster, such as etcd-replace-member.`
      : `It is unknown whether ${name} has lost its quorum: ${why} Nothing was done.`,
    { guard: 'living' },
  )
}

/**
 * A member names its last leader for up to two election timeouts after the quorum has ended, and installers set these to 5 s.
 * Source: etcd-io/raft, `CheckQuorum` and `randomizedElectionTimeout` in raft.go.
 */
const staleLeaderMs = 12_000

/** Returns true if members name a leader, although reads through the quorum time out. Pure. */
export function mayHaveStaleLeader(seats: readonly SeatFacts[]): boolean {
  const isDoubtful = ({ reads, failure }: SeatFacts) => !reads && !isRejection(failure)
  return seats.every(isDoubtful) && whyQuorumLives(seats) !== undefined
}

/** Judges the quorum by the answers of the members. Asks about a silent one on its own host, or else on all others. */
export async function examineQuorum(
  context: ActionContext,
  cluster: Cluster,
  asked?: readonly SeatFacts[],
): Promise<QuorumVerdict> {
  return examineSeats(context, cluster, await sweepVoters(context, cluster, { asked }))
}

/** The verdict if no member could be asked. */
export const unasked = (voters: number, why: string): QuorumVerdict => ({
  lost: 'unknown',
  why,
  recoverable: false,
  voters,
  unseen: [],
  majorityRunsUnread: false,
})

/** A member that starts or ends between two looks seems to answer its host and not Quorate. */
export async function twiceIfUnknown(
  { signal }: ActionContext,
  examine: (first: boolean) => Promise<QuorumVerdict>,
): Promise<QuorumVerdict> {
  const verdict = await examine(true)
  if (verdict.recoverable || verdict.lost === 'no') return verdict
  await sleep(1000, undefined, { signal })
  return examine(false)
}

/** Asks the members of the inventory, and the voters that a membership has on other hosts of the cluster. */
async function sweepVoters(
  context: ActionContext,
  cluster: Cluster,
  {
    asked,
    patient = false,
  }: { readonly asked?: readonly SeatFacts[] | undefined; readonly patient?: boolean },
): Promise<readonly SeatFacts[]> {
  const ask = (members: Cluster['members']) =>
    sweep({ ...cluster, members }, context.cluster(cluster.name), {}, { signal: context.signal, patient })
  const seats = asked ?? (await ask(cluster.members))
  const more = votersOf(seats).flatMap((voter) => {
    const host = hostOfPeer(cluster, voter)
    return host === undefined || seats.some((seat) => seat.host === host) ? [] : [[voter.name, host] as const]
  })
  return [...seats, ...(await ask(Object.fromEntries(more)))]
}

/** Returns the voters in the membership of the member with the longest log, or none if no member returned one. */
function votersOf(seats: readonly SeatFacts[]) {
  const [newest] = seats
    .filter(({ membership }) => membership !== undefined)
    .toSorted((one, other) => (other.status?.raftIndex ?? 0) - (one.status?.raftIndex ?? 0))
  return newest?.membership?.members.filter(({ isLearner }) => !isLearner) ?? []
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

async function examineSeats(
  context: ActionContext,
  cluster: Cluster,
  seats: readonly SeatFacts[],
): Promise<QuorumVerdict> {
  const told = votersOf(seats)
  const size = Object.keys(cluster.members).length
  const lives = whyQuorumLives(seats)
  if (lives !== undefined) return { ...unasked(told.length || size, lives), lost: 'no' }
  const silent = seats.filter(({ status }) => status === undefined)
  const findings = await Promise.all(
    silent.map(async (seat): Promise<HostFinding> => {
      const why = whyTurnedAway(seat)
      const finding = why === undefined ? await examineSilent(context, cluster, seat) : undefined
      return { host: seat.host, state: 'alive', why: why ?? '', ...finding }
    }),
  )
  const waiting = findings.filter(({ waits }) => waits).map(({ host }) => host)
  const voters = told.length > 0 ? told : await votersOfPeers(context, cluster, waiting)
  const unlisted = told
    .filter((voter) => voter.name !== '' && !Object.hasOwn(cluster.members, voter.name))
    .filter((voter) => hostOfPeer(cluster, voter) === undefined)
    .map(({ name }) => name)
  return judgeQuorum(voters.length || size, findings, unlisted)
}

async function votersOfPeers(context: ActionContext, cluster: Cluster, hosts: readonly string[]) {
  const all = await Promise.all(
    hosts.map((host) => readPeerMembership(context.host(host), layoutOn(cluster, host))),
  )
  return all.find((members) => members !== undefined)?.filter(({ isLearner }) => !isLearner) ?? []
}

export interface HostFinding extends SilenceFinding {
  readonly host: string
}

export const quorumLost = 'No member has a leader or serves a read through the quorum.'

/**
 * Judges a cluster in which no member that answers has a leader. `findings` are about the silent members. `unlisted` are
 * the voters on hosts that the inventory lacks, which nobody has asked. Pure.
 */
export function judgeQuorum(
  voters: number,
  findings: readonly HostFinding[],
  unlisted: readonly string[] = [],
): QuorumVerdict {
  const quorum = quorumOf(voters)
  const that = (...states: readonly SilenceFinding['state'][]) =>
    findings.filter(({ state }) => states.includes(state))
  const open = that('alive', 'unread', 'unseen')
  const facts = {
    voters,
    unseen: open.map(({ host }) => host),
    majorityRunsUnread: that('alive', 'unread', 'stalled').length >= quorum,
  }
  const whys = (some: readonly SilenceFinding[]): string =>
    [
      ...some.map(({ why }) => why),
      ...unlisted.map((name) => `${name} is a voter on a host that the inventory lacks. Add it there.`),
    ].join(' ')
  // A member on a host that answers has no quorum with the unseen ones, because that host gets no reply from them.
  const lost = open.length + unlisted.length < quorum
  if (that('alive').length > 0 || that('unread').length >= quorum || (unlisted.length > 0 && !lost))
    return { ...facts, lost: 'unknown', why: whys(that('alive', 'unread')), recoverable: false }
  if (lost) return { ...facts, lost: 'yes', why: quorumLost, recoverable: true }
  const why = `No member that could be asked has a leader. The state of the others is unknown: ${whys(open)}`
  return { ...facts, lost: 'unknown', why, recoverable: true }
}

/** Returns the reason why a running member rejects this machine, or `undefined` if it does not answer at all. Pure. */
export function whyTurnedAway({ member, host, failure }: SeatFacts): string | undefined {
  if (failure === undefined || !isRejection(failure)) return undefined
  return `${member} on ${host} runs but rejects requests from this machine, so it may still have a quorum: ${failure.message} Fix that first${failure.code === 'certificateExpired' ? ' (etcd-renew-certificates)' : ''}.`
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
