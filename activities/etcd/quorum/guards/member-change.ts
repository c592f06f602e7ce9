import { setTimeout as sleep } from 'node:timers/promises'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { until } from '../../../common/until.ts'
import type { EtcdMember, Membership } from '../../access/client/answers.ts'
import type { CallOptions } from '../../access/client/channel.ts'
import type { EtcdEndpoint } from '../../access/client/cluster.ts'
import { EtcdError, ifAnswered, etcdErrorOf } from '../../access/client/errors.ts'
import {
  type HostMembership,
  ofMainCluster,
  readMembership,
  whySeveralClusters,
} from '../../access/client/membership.ts'
import { mainCluster } from '../../access/client/main-cluster.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'

/** The members used to read and change the membership. */
export interface QueryTargets extends ClusterScope {
  /** The hosts of these members, excluding the member being changed. */
  readonly hosts: readonly string[]
}

/** Returns all inventory members except the given one. In a single-member cluster, returns that member. */
export function queryTargetsExcept(context: ActionContext, name: string, member: string): QueryTargets {
  const cluster = clusterNamed(context.inventory, name)
  const others = Object.entries(cluster.members).filter(([known]) => known !== member)
  const asked = others.length > 0 ? others : Object.entries(cluster.members)
  return { cluster, context, hosts: asked.map(([, host]) => host) }
}

/**
 * Reads the member list with a quorum read, waiting for any election to finish. Throws one member's `EtcdError` if none
 * responds.
 */
export async function readMembershipNow({ cluster, context, hosts }: QueryTargets): Promise<Membership> {
  const etcd = context.cluster(cluster.name)
  const { signal } = context
  const ask = async (host: string) => ({
    host,
    membership: await readMembership(etcd.endpoint(host), { signal }),
  })
  const endMs = Date.now() + electionMs
  for (;;) {
    const answers = await Promise.allSettled(hosts.map(ask))
    const lists = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
    if (lists.length > 0) return ofOneCluster(cluster, lists)
    const reason = bestReason(answers)
    if (!(reason instanceof EtcdError) || Date.now() > endMs) throw reason
    await sleep(200, undefined, { signal })
  }
}

/** An election usually takes 1 s, and longer after a split vote. */
const electionMs = 8000

function ofOneCluster({ name }: Cluster, lists: readonly HostMembership[]): Membership {
  const [first] = ofMainCluster(lists) ?? []
  if (first) return first.membership
  throw new RefusedError(whySeveralClusters(name, lists), { guard: 'identity' })
}

/** Picks the most informative error from failed calls, preferring one returned by a member over "unreachable". */
function bestReason(answers: readonly PromiseSettledResult<unknown>[]): unknown {
  const reasons: readonly unknown[] = answers.flatMap((answer) =>
    answer.status === 'rejected' ? [answer.reason] : [],
  )
  const unreachable = (reason: unknown) => reason instanceof EtcdError && reason.code === 'unreachable'
  const best = reasons.find((reason) => !unreachable(reason)) ?? reasons[0]
  return best ?? new Error('There was no member to query. This is a bug in Quorate.')
}

/**
 * Returns a client for the leader or, failing that, any member that sees one. Some changes are only safe on the leader.
 */
export async function findLeaderEndpoint({ cluster, context, hosts }: QueryTargets): Promise<EtcdEndpoint> {
  const etcd = context.cluster(cluster.name)
  const { signal } = context
  const statuses = await Promise.allSettled(
    hosts.map(async (host) => {
      const endpoint = etcd.endpoint(host)
      const [status, membership] = await Promise.all([
        endpoint.status({ signal }),
        ifAnswered(endpoint.members(false, { signal })),
      ])
      return { host, ...status, members: membership?.members, reads: status.leader !== '0' }
    }),
  )
  const answered = statuses.flatMap((status) => (status.status === 'fulfilled' ? [status.value] : []))
  // A member that has split off into a different cluster also reports itself as the leader.
  const own = mainCluster(answered, answered.length) ?? []
  const serving = own.find(({ leader, memberId }) => leader === memberId) ?? own.find(({ reads }) => reads)
  if (serving) return etcd.endpoint(serving.host)
  throw answered.length > 0
    ? new ActionError(
        `The members of ${cluster.name} do not agree on a leader. Wait for the election to finish, then retry.`,
      )
    : bestReason(statuses)
}

export interface MembershipChange<Done> {
  /** The name of the change for messages: `the removal of etcd-2`. */
  readonly what: string
  readonly voices: QueryTargets
  /** Sends the change to etcd. */
  readonly send: (options: CallOptions) => Promise<unknown>
  /** Returns the result if the member list reflects the change, otherwise `undefined`. */
  readonly found: (membership: Membership) => Done | undefined
}

/**
 * Changes the membership and waits until the member list reflects the change. Retries while etcd reports "unhealthy
 * cluster", as it does for 5 s after a peer reconnects. A change that times out is not resent, because etcd may still
 * apply it; instead, the member list is read after two election timeouts. Throws `UnknownOutcomeError` if the change
 * does not appear.
 */
export async function changeMembership<Done>(change: MembershipChange<Done>): Promise<Done> {
  const { signal, progress } = change.voices.context
  const endMs = Date.now() + waitOutMs
  for (;;) {
    const outcome = await etcdErrorOf(change.send({ signal }))
    if (outcome === undefined) {
      const text = `etcd confirmed ${change.what}, but the member list does not reflect it. Check the members, then retry.`
      return seen(change, () => new UnknownOutcomeError(text))
    }
    if (meansDone.has(outcome.code)) return seen(change, () => outcome)
    if (outcome.ambiguous) return settle(change, outcome)
    if (!temporary.has(outcome.code) || Date.now() > endMs) throw outcome
    progress({ text: `etcd returned "${outcome.words}". Retrying in 5 s` })
    await sleep(healthWindowMs, undefined, { signal })
  }
}

/** etcd counts a peer as connected only after 5 s. */
const healthWindowMs = 5000
const waitOutMs = 30_000
/** Longer than two election timeouts. By then, a pending change has usually been applied or dropped. */
export const settleMs = 3000

/** Errors after which a retry may succeed. */
const temporary: ReadonlySet<string> = new Set([
  'unhealthyCluster',
  'notLeader',
  'tooManyRequests',
  'noLeader',
])
/** Errors indicating that an earlier attempt already made the change. */
const meansDone: ReadonlySet<string> = new Set([
  'memberExists',
  'peerUrlExists',
  'memberNotFound',
  'notALearner',
])

async function settle<Done>(change: MembershipChange<Done>, cause: EtcdError): Promise<Done> {
  await sleep(settleMs, undefined, { signal: change.voices.context.signal })
  return seen(change, () => {
    const text = `The outcome of ${change.what} is unknown, and etcd may still apply it: ${cause.message} Check the members, then retry. A retry does not repeat a change that was already applied.`
    return new UnknownOutcomeError(text, { cause })
  })
}

/** Waits until the member list reflects the change. */
function seen<Done>({ found, voices }: MembershipChange<Done>, overdue: () => Error): Promise<Done> {
  const look = async () => {
    const membership = await ifAnswered(readMembershipNow(voices))
    return membership && found(membership)
  }
  const { cluster, context } = voices
  return until(look, { timeoutMs: timeoutsOf(cluster).agreement, signal: context.signal, overdue })
}

/**
 * Finds a member by ID if one is given, otherwise by name. Returns `undefined` if there is no match. Throws
 * `RefusedError` if several members have that name.
 */
export function memberMeant<Member extends Pick<EtcdMember, 'id' | 'name'>>(
  members: readonly Member[],
  name: string,
  id = '',
): Member | undefined {
  const found = members.filter(
    (member) => member.id !== '' && (id === '' ? member.name === name : member.id === id),
  )
  if (found.length < 2) return found[0]
  throw new RefusedError(
    `Several members are named ${name} (${found.map((member) => member.id).join(', ')}). Specify the ID.`,
    { guard: 'identity' },
  )
}
