import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { type ActionContext, defineAction, type Precondition } from '../../engine/action/action.ts'
import type { EtcdEndpoint } from '../client/cluster.ts'
import { EtcdError, ifAnswered } from '../client/errors.ts'
import { inspectAsItIs } from '../inspect/as-it-is.ts'
import { findServingEndpoint } from '../client/membership.ts'
import { no, yes } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'

function anyServing(context: ActionContext, name: string): Promise<EtcdEndpoint> {
  const hosts = Object.values(clusterNamed(context.inventory, name).members)
  return findServingEndpoint(context.cluster(name), hosts, { signal: context.signal })
}

const notCorrupt: Precondition<{ readonly cluster: string }> = {
  name: 'no-corrupt-alarm',
  requires: 'The alarm CORRUPT is not raised.',
  inputs: ['cluster'],
  establishedBy: ['etcd.alarm.disarm'],
  check: async ({ cluster }, context) => {
    const alarms = await (await anyServing(context, cluster)).alarms({ signal: context.signal })
    if (!alarms.some(({ kind }) => kind === 'CORRUPT')) return yes
    return no(
      `${cluster} cannot be compacted while the alarm CORRUPT is raised: old revisions may be needed to find out which members are sound. etcd-inspect names the member to replace.`,
    )
  },
}

const revisionReached: Precondition<{ readonly cluster: string; readonly revision?: number | undefined }> = {
  name: 'revision-reached',
  requires: 'The cluster has reached the revision.',
  inputs: ['cluster', 'revision'],
  check: async ({ cluster, revision }, context) => {
    if (revision === undefined) return yes
    const newest = await (await anyServing(context, cluster)).readThroughQuorum({ signal: context.signal })
    if (revision <= newest.revision) return yes
    return no(`${cluster} has no revision ${revision} yet: its newest is ${newest.revision}.`)
  },
}

export const compact = defineAction({
  name: 'etcd.compact',
  title: 'compact old revisions',
  doc: 'Compacts the key history up to a revision, or keeps a number of revisions. The present keys stay. Waits until every member that answers has removed the old revisions from its database, so that a defragmentation can free all their space. Watches and reads of older revisions fail afterwards. Cannot be reverted. Refuses while the alarm CORRUPT is raised.',
  effect: 'change',
  subject: ['cluster'],
  input: z
    .strictObject({
      cluster: z.string().describe('The cluster'),
      revision: z.int().min(1).optional().describe('The oldest revision that can still be read afterwards'),
      keep: z
        .int()
        .min(0)
        .optional()
        .describe('Alternative to `revision`: the number of revisions to keep before the newest one'),
    })
    .refine(
      ({ revision, keep }) => (revision === undefined) !== (keep === undefined),
      'it needs either "revision" or "keep"',
    ),
  output: z.strictObject({
    revision: z
      .int()
      .describe('The oldest revision that can still be read; 0 if there was nothing to compact'),
    newest: z.int().describe('The newest revision before the compaction'),
    compacted: z.boolean().describe('False if the cluster was compacted to this revision before'),
    pending: z.array(z.string()).describe('Members that did not answer; they compact when they are back'),
  }),
  example: { cluster: 'demo', keep: 1000 },
  timeoutMs: 60 * 60_000,
  preconditions: [notCorrupt, revisionReached],
  run: async ({ cluster: name, revision, keep }, context) => {
    const seen = await inspectAsItIs(context, name, ['NOSPACE'])
    const members = seen.members.filter(
      (member) => member.reachable && !member.isLearner && member.host !== '',
    )
    const leader = members.find(({ isLeader }) => isLeader)
    if (!leader)
      throw new ActionError(`The members of ${name} do not agree on a leader. ${seen.problems.join(' ')}`)
    const endpointOf = ({ host }: { readonly host: string }) => context.cluster(name).endpoint(host)
    const { revision: newest } = await endpointOf(leader).readThroughQuorum({ signal: context.signal })
    const target = revision ?? newest - (keep ?? 0)
    if (target < 1) return { revision: 0, newest, compacted: false, pending: [] }
    const first = await compactMember(context, endpointOf(leader), target)
    if (first === 'silent')
      throw new ActionError(
        `${leader.name} of ${name} stopped answering. The compaction may still happen; a retry will find out.`,
      )
    const others = members.filter((member) => member !== leader)
    const outcomes = await Promise.all(
      others.map((member) => compactMember(context, endpointOf(member), target)),
    )
    const silent = others.filter((_, at) => outcomes[at] === 'silent').map((member) => member.name)
    const away = seen.members.filter((member) => !members.includes(member)).map((member) => member.name)
    return { revision: target, newest, compacted: first === 'done', pending: [...silent, ...away] }
  },
})

/**
 * Compacts a member and waits until it counts the space of the old revisions as free. That happens two commits after the
 * compaction, and each further compaction to the same revision causes a commit. Seen with 3.5 to 3.7.
 */
export async function compactMember(
  context: Pick<ActionContext, 'signal' | 'progress'>,
  endpoint: EtcdEndpoint,
  revision: number,
): Promise<'done' | 'before' | 'silent'> {
  const outcome = await untilCompacted(context, endpoint, revision)
  for (let commits = 0; commits < 2; commits++) {
    if (outcome === 'silent' || (await untilCompacted(context, endpoint, revision)) === 'silent')
      return 'silent'
  }
  return outcome
}

/**
 * Repeats the compaction until the member has removed the old revisions from its database. A repeated compaction fails
 * with `compacted`, but only after the first one has finished on that member. Seen with 3.4 to 3.7.
 */
async function untilCompacted(
  context: Pick<ActionContext, 'signal' | 'progress'>,
  endpoint: EtcdEndpoint,
  revision: number,
): Promise<'done' | 'before' | 'silent'> {
  let triesLeft = 20
  for (let calls = 0; triesLeft > 0; calls++) {
    try {
      await endpoint.compact(revision, { signal: context.signal })
      return 'done'
    } catch (error) {
      context.signal.throwIfAborted()
      if (!(error instanceof EtcdError)) throw error
      if (error.code === 'compacted') return calls === 0 ? 'before' : 'done'
      if (!error.ambiguous && error.code !== 'noLeader') throw error
      const busy =
        error.code === 'noAnswerInTime' &&
        (await ifAnswered(endpoint.status({ signal: context.signal }))) !== undefined
      if (!busy) triesLeft -= 1
    }
    context.progress({ text: `${endpoint.host} removes old revisions from its database` })
    await sleep(500, undefined, { signal: context.signal })
  }
  return 'silent'
}
