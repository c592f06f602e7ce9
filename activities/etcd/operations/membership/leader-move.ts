import { z } from 'zod'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { leaderMoved } from '../../../../dsl/inventory/cluster-model.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { clusterNamed, hostOfMember } from '../../../common/look-up.ts'
import { until } from '../../../common/until.ts'
import { etcdErrorOf } from '../../access/client/errors.ts'
import type { Inspection, MemberView } from '../../quorum/status/inspection.ts'
import { ofTheMembership } from '../service/membership-needs.ts'
import { inspectMembers } from '../upgrade/members-now.ts'
import { yes } from '../../../common/answer.ts'
import { checkAsPrecondition } from '../../../common/answer-of.ts'

export const leaderMove = defineAction({
  name: 'etcd.leader.move',
  title: 'transfer leadership',
  doc: 'Transfers leadership from a member to the healthy voting member with the least lag, and waits until all members see the new leader. Does nothing if that member is not the leader.',
  effect: 'change',
  needs: ['api', 'members'],
  unattended: true,
  names: { from: 'member' },
  subject: ['from', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    from: z.string().describe('The member to transfer leadership from'),
  }),
  output: z.strictObject({
    leader: z.string().describe('The new leader'),
    moved: z
      .boolean()
      .describe('True if this step transferred leadership; false if another member was already the leader'),
  }),
  example: { cluster: 'demo', from: 'etcd-1' },
  predict: ({ from }, model) => (model.leader === from ? leaderMoved(model, '') : model),
  preconditions: [
    {
      name: 'successor-exists',
      requires: 'If the member is the leader, another voting member is healthy.',
      inputs: ['cluster', 'from'],
      ...ofTheMembership,
      check: async ({ cluster, from }, context) => {
        const seen = await look(cluster, context)
        return seen.leader === from ? checkAsPrecondition(async () => successor(cluster, seen)) : yes
      },
    },
  ],
  run: async ({ cluster, from }, context) => {
    hostOfMember(clusterNamed(context.inventory, cluster), from)
    const seen = await look(cluster, context)
    if (seen.leader === '')
      throw new ActionError(
        `${cluster} has no leader, so leadership cannot be transferred: ${seen.problems.join(' ')}`,
      )
    if (seen.leader !== from) return { leader: seen.leader, moved: false }
    await handOver(cluster, seen, context)
    return { leader: await newLeader(cluster, from, context), moved: true }
  },
})

/** Returns the healthy follower with the least lag. Throws `RefusedError` if there is none. */
function successor(cluster: string, { members, leader, problems }: Inspection): MemberView {
  const [best] = members
    .filter(({ healthy, isLearner, name }) => healthy && !isLearner && name !== leader)
    .toSorted((a, b) => b.appliedIndex - a.appliedIndex || (a.name < b.name ? -1 : 1))
  if (best) return best
  const why = `${cluster} has no other healthy member that could become the leader. ${problems.join(' ')}`
  throw new RefusedError(why.trim(), { precondition: 'successor-exists' })
}

async function handOver(cluster: string, seen: Inspection, context: ActionContext): Promise<void> {
  const to = successor(cluster, seen)
  const leading = context.cluster(cluster).endpoint(seen.byName[seen.leader]?.host ?? '')
  const failure = await etcdErrorOf(leading.moveLeader(to.id, { signal: context.signal }))
  // The request may have succeeded anyway, or an election may have changed the leader. The caller checks.
  if (failure && !failure.ambiguous && failure.code !== 'notLeader') throw failure
}

function newLeader(cluster: string, from: string, context: ActionContext): Promise<string> {
  const moved = async () => {
    const { leader } = await look(cluster, context)
    return leader === '' || leader === from ? undefined : leader
  }
  const timeoutMs = timeoutsOf(context.inventory.clusters[cluster]).agreement
  return until(moved, {
    timeoutMs,
    signal: context.signal,
    overdue: () =>
      new ActionError(
        `The members of ${cluster} still do not agree on a new leader ${timeoutMs / 1000} s after ${from} was asked to transfer leadership. Nothing else was changed. Check the members, then retry.`,
      ),
  })
}

/** A member with a full database can still be the leader. */
const look = (cluster: string, context: ActionContext) => inspectMembers(context, cluster, ['NOSPACE'])
