import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { memberPromoted } from '../../../../dsl/inventory/cluster-model.ts'
import { defineAction, type ActionContext } from '../../../engine/action/action.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { until } from '../../../common/until.ts'
import type { EtcdMember } from '../../access/client/answers.ts'
import { ifAnswered, etcdErrorOf } from '../../access/client/errors.ts'
import { hostOfPeer } from '../../access/client/membership.ts'
import { nudgeMembers } from '../../access/client/nudge.ts'
import { guardPromotion } from '../../quorum/guards/guard.ts'
import {
  changeMembership,
  findLeaderEndpoint,
  memberMeant,
  readMembershipNow,
  type QueryTargets,
  queryTargetsExcept,
} from '../../quorum/guards/member-change.ts'
import { ofTheMembership } from '../service/membership-needs.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'
import { countOf } from '../../../../dsl/util/text.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  member: z.string().describe('The learner'),
  id: z.string().default('').describe('Its ID from etcd.member.add, lower-case hex'),
  maxLag: z.int().min(0).default(100).describe('Maximum lag behind the leader, in log entries'),
  patienceMs: z
    .int()
    .min(1000)
    .default(120_000)
    .describe(
      'How long to wait for the learner to start, and how long it can go without progress, in milliseconds',
    ),
})
type Input = z.output<typeof input>

export const memberPromote = defineAction({
  name: 'etcd.member.promote',
  title: 'promote a learner',
  doc: 'Waits until a learner has started and caught up, then promotes it to a voting member. Reports progress while waiting. Immediately before the promotion, the learner must respond twice and be within the given lag, because etcd itself may promote a frozen learner. Fails if the learner does not start or makes no progress for too long. In that case the member remains a learner, which does not affect quorum. Does nothing if the member is already a voting member.',
  effect: 'change',
  needs: ['api', 'host', 'process'],
  names: { member: 'anyMember' },
  subject: ['member', 'cluster'],
  input,
  output: z.strictObject({
    id: z.string().describe('Its ID, lower-case hex'),
    promoted: z
      .boolean()
      .describe('True if this step promoted the member; false if it was already a voting member'),
    lag: z
      .int()
      .describe(
        'The lag just before the promotion, in log entries; 0 if the member was already a voting member',
      ),
  }),
  example: { cluster: 'demo', member: 'etcd-4', maxLag: 100 },
  timeoutMs: 6 * 60 * 60_000,
  predict: ({ member }, model) => memberPromoted(model, member),
  preconditions: [
    {
      name: 'learner-host-known',
      requires: 'A peer URL of the learner matches a host in the inventory.',
      inputs: ['cluster', 'member', 'id'],
      ...ofTheMembership,
      check: unlessRefused(requireKnownHost),
    },
  ],
  run: async ({ cluster, member, ...asked }, context) => {
    const learner = { ...asked, voices: queryTargetsExcept(context, cluster, member), name: member }
    const promoted = (await entryOf(learner))?.isLearner !== false
    const lag = promoted ? await promoteInSync(learner) : 0
    const now = await entryOf(learner)
    if (!now)
      throw new ActionError(
        `${member} was removed from ${cluster} during its promotion. Find out who removed it.`,
      )
    await serves(learner, now)
    return { id: now.id, promoted, lag }
  },
})

interface Learner extends Omit<Input, 'cluster' | 'member'> {
  readonly voices: QueryTargets
  readonly name: string
}

/**
 * Returns the learner's entry in the member list, or `undefined` if it has not started. A member only gets its name
 * when it starts.
 */
async function entryOf({ voices, name, id }: Learner): Promise<EtcdMember | undefined> {
  const entry = memberMeant((await readMembershipNow(voices)).members, name, id)
  return entry?.name === name ? entry : undefined
}

/** Waits until the learner is in sync and promotes it. Returns its lag at that time. */
async function promoteInSync(learner: Learner): Promise<number> {
  const watch = watchOf(learner)
  for (;;) {
    const { entry, lag } = await inSync(learner, watch)
    const failure = await etcdErrorOf(promote(learner, entry))
    if (!failure) return lag
    if (failure.code !== 'learnerNotInSync') throw failure
    watch.note(`etcd reports that ${learner.name} is still catching up`)
  }
}

async function promote({ voices, name }: Learner, { id }: EtcdMember): Promise<void> {
  await guardPromotion(voices.context, { cluster: voices.cluster.name, member: name, id })
  await changeMembership({
    what: `the promotion of ${name}`,
    voices,
    send: async (options) => (await findLeaderEndpoint(voices)).promoteMember(id, options),
    found: ({ members }) =>
      members.some((member) => member.id === id && !member.isLearner) ? true : undefined,
  })
}

/** Waits until two consecutive checks find the learner in sync, because it may freeze or exit right after one check. */
async function inSync(learner: Learner, watch: ReturnType<typeof watchOf>) {
  const { voices } = learner
  const { signal } = voices.context
  let before = false
  for (;;) {
    const look = await lookAt(learner)
    const near = look.alive !== undefined && look.alive.lag <= learner.maxLag
    if (near && before) return look.alive
    before = near
    watch.saw(look)
    if (!near && !look.noCluster)
      await orWhy(findLeaderEndpoint(voices).then((leader) => nudgeMembers(leader, { signal })))
    await sleep(lookEveryMs, undefined, { signal })
  }
}

/** The result of one check of the learner. */
interface Look {
  /** Describes the learner's progress. */
  readonly text: string
  readonly why?: string
  /** True if the other members are not serving because there is no leader or no quorum. */
  readonly noCluster?: true
  readonly alive?: { readonly entry: EtcdMember; readonly lag: number; readonly applied: number }
}

async function lookAt(learner: Learner): Promise<Look> {
  const { name, maxLag, voices } = learner
  const { cluster, context } = voices
  const silent = (why: string) => ({ text: `${name} is not serving: ${why}`, why })
  const options = { signal: context.signal }
  const leading = findLeaderEndpoint(voices).then((leader) => leader.status(options))
  const others = await orWhy(Promise.all([entryOf(learner), leading]))
  if ('why' in others)
    return { text: `the other members are not serving: ${others.why}`, why: others.why, noCluster: true }
  const [entry, { raftIndex }] = others.value
  if (!entry) return { text: `${name} has not started yet` }
  const endpoint = context.cluster(cluster.name).endpoint(hostOfLearner(cluster, name, entry))
  const own = await orWhy(endpoint.status(options))
  if ('why' in own) return silent(own.why)
  const { memberId, leader, appliedIndex: applied } = own.value
  if (memberId !== entry.id) return silent(`member ${memberId} responded instead`)
  if (leader === '0') return silent('it has no leader')
  const lag = Math.max(0, raftIndex - applied)
  const text = `${name} is ${countOf(lag, 'entry', 'entries')} behind (maximum allowed: ${maxLag})`
  return { text, alive: { entry, lag, applied } }
}

async function orWhy<Value>(asked: Promise<Value>): Promise<{ value: Value } | { why: string }> {
  try {
    return { value: await asked }
  } catch (error) {
    if (error instanceof ActionError) return { why: error.message }
    throw error
  }
}

async function requireKnownHost(
  { cluster, member, id }: Pick<Input, 'cluster' | 'member' | 'id'>,
  context: ActionContext,
) {
  const voices = queryTargetsExcept(context, cluster, member)
  const entry = memberMeant((await readMembershipNow(voices)).members, member, id)
  if (entry?.isLearner) hostOfLearner(voices.cluster, member, entry)
}

function hostOfLearner(cluster: Cluster, name: string, entry: EtcdMember): string {
  const host = hostOfPeer(cluster, entry)
  if (host !== undefined) return host
  throw new RefusedError(
    `No host in the inventory has the peer URL of ${name} (${entry.peerUrls.join(', ')}), so Quorate cannot check the member. Add its host under spares.`,
    { precondition: 'learner-host-known' },
  )
}

const lookEveryMs = 300
/** Longer than any election takes, so exceeding it means that the cluster itself has a problem. */
const noClusterMs = 20_000

function watchOf({ name, voices, patienceMs }: Learner) {
  const startMs = Date.now()
  let [progressMs, servedMs, highestApplied, started] = [startMs, startMs, 0, false]
  const note = (text: string) => voices.context.progress({ text })
  return {
    note,
    /** Records the result of a check. Throws `ActionError` if there has been no progress for too long. */
    saw({ text: state, why: cause, noCluster, alive }: Look) {
      const now = Date.now()
      started ||= alive !== undefined
      if (!noCluster) servedMs = now
      if (alive && alive.applied > highestApplied) [progressMs, highestApplied] = [now, alive.applied]
      note(state)
      const why = cause === undefined ? '' : ` (${cause.replace(/\.$/, '')})`
      if (now - servedMs > noClusterMs)
        throw new ActionError(
          `The other members have not served requests for ${noClusterMs / 1000} s${why}. ${name} is still a learner. Bring the others back first, then retry.`,
        )
      if (!started && now - startMs > patienceMs)
        throw new ActionError(
          `${name} was added but did not start within ${patienceMs / 1000} s${why}. It is still a learner and does not affect quorum. Check etcd's log on its host ("member count is unequal" means that initial-cluster is wrong, and "permanently removed" means that the data directory is stale). Then retry, or remove the member.`,
        )
      if (now - progressMs > patienceMs)
        throw new ActionError(
          `${name} has made no progress for ${patienceMs / 1000} s: ${state.replace(/\.$/, '')}. It is still a learner and does not affect quorum. Check its host. Then retry, or withdraw the member.`,
        )
    },
  }
}

/**
 * Waits until the new voting member is serving. Throws `ActionError` on timeout, because a voting member that is not
 * serving reduces failure tolerance.
 */
async function serves({ voices, name }: Learner, entry: EtcdMember): Promise<void> {
  const { cluster, context } = voices
  const host = hostOfPeer(cluster, entry)
  if (host === undefined) return
  const endpoint = context.cluster(cluster.name).endpoint(host)
  const timeoutMs = 2 * timeoutsOf(cluster).agreement
  await until(() => ifAnswered(endpoint.readThroughQuorum({ signal: context.signal })), {
    timeoutMs,
    signal: context.signal,
    overdue: () =>
      new ActionError(
        `${name} is now a voting member but has not served a read for ${timeoutMs / 1000} s, which reduces the cluster's failure tolerance. Start it or remove it.`,
      ),
  })
}
