import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { Refusal } from '../../../engine/action/kind.ts'
import type { Answer } from '../../../common/answer.ts'
import { RefusedError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { isMadeBy } from '../../access/host/made-by-run.ts'
import { hostOfPeer } from '../../access/client/membership.ts'
import { type MemberResponses, sweep } from '../../access/client/sweep.ts'
import { readPeerMembership } from '../../config/files/peer-membership.ts'
import { isRejection, quorumOf, refusesLoginWithoutLeader } from '../status/serving.ts'
import { examineSilent, type SilenceFinding } from '../status/silent-member.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { lacksLogin } from '../../access/client/pool.ts'

type Seats = readonly MemberResponses[]

/** Whether a cluster has lost quorum. */
export interface QuorumVerdict {
  readonly lost: Answer['is']
  /** The explanation, in full sentences. Ends with the operator's next step if the cluster is not `recoverable`. */
  readonly why: string
  /**
   * True if quorum is lost, or could exist only among completely unreachable hosts. No step can change those hosts, and
   * no new cluster is created until an operator has acknowledged them by name.
   */
  readonly recoverable: boolean
  /** The number of voting members in the member list, or in the inventory if no member returned the list. */
  readonly voters: number
  /** The hosts of members whose state could not be determined. */
  readonly unseen: readonly string[]
}

/**
 * Checks that quorum really is lost before a destructive recovery action. Throws `RefusedError` if the cluster has
 * quorum, or might have it on hosts that the run can change. Without this check, a run could destroy a healthy
 * majority.
 */
export async function guardQuorumLost(context: ActionContext, name: string): Promise<readonly Refusal[]> {
  const scope = { context, cluster: clusterNamed(context.inventory, name) }
  const { lost, why, recoverable } = await twiceIfUnknown(context, async () => {
    const untilMs = Date.now() + staleLeaderMs
    for (;;) {
      const seats = await sweepVoters(scope, await sweepForCertain(scope))
      const own = await Promise.all(seats.map((seat) => isOwn(scope, seat)))
      const others = seats.filter((_, at) => !own[at])
      if (!mayHaveStaleLeader(others) || Date.now() > untilMs) return examineSeats(scope, others)
      await sleep(500, undefined, { signal: context.signal })
    }
  })
  if (recoverable) return []
  throw new RefusedError(
    lost === 'no'
      ? `${name} has not lost quorum: ${why} Nothing was changed. Run etcd-inspect for the next step.`
      : `Could not determine whether ${name} has lost quorum: ${why} Nothing was changed.`,
    { guard: 'living' },
  )
}

/**
 * A member keeps reporting its last leader for up to two election timeouts after quorum is lost, and installers set
 * that timeout to 5 s.
 * Source: etcd-io/raft, `CheckQuorum` and `randomizedElectionTimeout` in raft.go.
 */
const staleLeaderMs = 12_000

/** Returns true if members report a leader even though quorum reads time out. */
export function mayHaveStaleLeader(seats: Seats): boolean {
  const isDoubtful = ({ reads, failure }: MemberResponses) => !reads && !isRejection(failure)
  return seats.every(isDoubtful) && quorumEvidence(seats) !== undefined
}

/**
 * Determines whether the cluster has quorum. An unresponsive member is checked from its own host or, failing that, from
 * all other hosts.
 */
export async function examineQuorum(
  context: ActionContext,
  cluster: Cluster,
  asked?: Seats,
): Promise<QuorumVerdict> {
  const scope = { context, cluster }
  return examineSeats(scope, await sweepVoters(scope, asked ?? (await ask(scope, false))))
}

/** Builds the verdict for when no member could be queried. */
export const unasked = (voters: number, why: string): QuorumVerdict => ({
  lost: 'unknown',
  why,
  recoverable: false,
  voters,
  unseen: [],
})

/**
 * Repeats an inconclusive check, because a member that starts or stops during the check can appear to respond to its
 * own host but not to Quorate.
 */
export async function twiceIfUnknown(
  { signal }: ActionContext,
  examine: (first: boolean) => Promise<QuorumVerdict>,
): Promise<QuorumVerdict> {
  const verdict = await examine(true)
  if (verdict.recoverable || verdict.lost === 'no') return verdict
  await sleep(1000, undefined, { signal })
  return examine(false)
}

/**
 * Queries the inventory's members, plus any voting members that the member list places on the cluster's other hosts.
 */
async function sweepVoters({ context, cluster }: ClusterScope, seats: Seats): Promise<Seats> {
  const more = votersOf(seats).flatMap((voter) => {
    const host = hostOfPeer(cluster, voter)
    return host === undefined || seats.some((seat) => seat.host === host) ? [] : [[voter.name, host] as const]
  })
  const others = { ...cluster, members: Object.fromEntries(more) }
  return [...seats, ...(await ask({ context, cluster: others }, true))]
}

const ask = ({ context, cluster }: ClusterScope, patient: boolean): Promise<Seats> =>
  sweep(cluster, context.cluster(cluster.name), {}, { signal: context.signal, patient })

/**
 * Queries the inventory's members and waits for their quorum reads, because an election may be in progress. There is no
 * need to wait if the hosts confirm that too few voting members are running for any election to succeed.
 */
async function sweepForCertain(scope: ClusterScope): Promise<Seats> {
  const seats = await ask(scope, false)
  const refusing = seats.filter(({ failure }) => failure?.silence === 'refused')
  const hasWaited = 2 * refusing.length <= seats.length || refusing.length === seats.length
  if (hasWaited) return seats
  const states = await Promise.all(refusing.map((seat) => examineSilent(scope, seat)))
  const down = new Set(refusing.filter((_, at) => states[at]?.state === 'down').map(({ host }) => host))
  const voters = votersOf(seats)
  const mayRun = voters.filter((voter) => !down.has(hostOfPeer(scope.cluster, voter) ?? ''))
  return voters.length > 0 && mayRun.length < quorumOf(voters.length) ? seats : ask(scope, true)
}

/** Returns the voting members according to the member with the longest log, or none if no member returned a list. */
function votersOf(seats: Seats) {
  const [newest] = seats
    .filter(({ membership }) => membership !== undefined)
    .toSorted((one, other) => (other.status?.raftIndex ?? 0) - (one.status?.raftIndex ?? 0))
  return newest?.membership?.members.filter(({ isLearner }) => !isLearner) ?? []
}

/** Returns true for a member that this run restored. The run is allowed to stop such a member during a rollback. */
async function isOwn({ context, cluster }: ClusterScope, { host, status }: MemberResponses) {
  if (status === undefined) return false
  return isMadeBy(context.host(host), layoutOn(cluster, host).dataDir, context.run)
}

async function examineSeats(scope: ClusterScope, seats: Seats): Promise<QuorumVerdict> {
  const { cluster } = scope
  const told = votersOf(seats)
  const size = Object.keys(cluster.members).length
  const lives = quorumEvidence(seats)
  if (lives !== undefined) return { ...unasked(told.length || size, lives), lost: 'no' }
  const silent = seats.filter(({ status }) => status === undefined)
  const findings = await Promise.all(
    silent.map(async (seat): Promise<HostFinding> => {
      const { member, host } = seat
      if (refusesLoginWithoutLeader(seat))
        return { host, state: 'stalled', waits: true, why: `${member} on ${host} has no leader.` }
      const why = whyRejected(seat)
      const finding = why === undefined ? await examineSilent(scope, seat) : undefined
      return { host, state: 'alive', why: why ?? '', ...finding }
    }),
  )
  const waiting = findings.filter(({ waits }) => waits).map(({ host }) => host)
  const voters = told.length > 0 ? told : await votersOfPeers(scope, waiting)
  if (cluster.managed?.loadBalanced)
    return unasked(voters.length || size, findings[0]?.why ?? 'The member that responded has no leader.')
  const unlisted = told
    .filter((voter) => voter.name !== '' && !Object.hasOwn(cluster.members, voter.name))
    .filter((voter) => hostOfPeer(cluster, voter) === undefined)
    .map(({ name }) => name)
  return judgeQuorum(voters.length || size, findings, unlisted)
}

async function votersOfPeers({ context, cluster }: ClusterScope, hosts: readonly string[]) {
  const all = await Promise.all(
    hosts
      .filter((host) => !lacksLogin(cluster, host))
      .map((host) => readPeerMembership(context.host(host), layoutOn(cluster, host))),
  )
  return all.find((members) => members !== undefined)?.filter(({ isLearner }) => !isLearner) ?? []
}

export interface HostFinding extends SilenceFinding {
  readonly host: string
}

export const quorumLost = 'No member has a leader or can serve a quorum read.'

/**
 * Evaluates a cluster in which no responding member has a leader. `findings` describe the unresponsive members.
 * `unlisted` are voting members that were not queried because their hosts are not in the inventory.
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
  }
  const whys = (some: readonly SilenceFinding[]): string =>
    [
      ...some.map(({ why }) => why),
      ...unlisted.map(
        (name) =>
          `${name} is a voting member on a host that is not in the inventory. Add the host to the inventory.`,
      ),
    ].join(' ')
  // A member on a reachable host cannot form a quorum with the unreachable members, because those members do not reply
  // to that host either.
  const lost = open.length + unlisted.length < quorum
  if (that('alive').length > 0 || that('unread').length >= quorum || (unlisted.length > 0 && !lost))
    return { ...facts, lost: 'unknown', why: whys(that('alive', 'unread')), recoverable: false }
  if (lost) return { ...facts, lost: 'yes', why: quorumLost, recoverable: true }
  const why = `None of the reachable members has a leader. The state of the others is unknown: ${whys(open)}`
  return { ...facts, lost: 'unknown', why, recoverable: true }
}

/** Returns why a running member rejects requests from this machine, or `undefined` if it does not respond at all. */
export function whyRejected({ member, host, failure }: MemberResponses): string | undefined {
  if (failure === undefined || !isRejection(failure)) return undefined
  return `${member} on ${host} is running but rejects requests from this machine, so it may still have quorum: ${failure.message} Fix that first${failure.code === 'certificateExpired' ? ' (etcd-renew-certificates)' : ''}.`
}

/**
 * Returns a sentence listing the members that have a leader or serve quorum reads, or `undefined` if there are none.
 */
export function quorumEvidence(seats: Seats): string | undefined {
  const signs = seats.flatMap(({ member, host, status, reads }) => {
    const { leader = '0', memberId } = status ?? {}
    const role = leader === memberId ? 'is the leader' : `follows leader ${leader}`
    const facts = [leader !== '0' && role, reads && 'is serving quorum reads']
    return facts.filter(Boolean).map((fact) => `${member} on ${host} ${fact}`)
  })
  return signs.length === 0 ? undefined : `${signs.join('; ')}.`
}
