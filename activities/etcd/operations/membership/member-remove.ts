import { z } from 'zod'
import { findOwnWrites } from './member-down.ts'
import { memberGone } from '../../../../dsl/inventory/cluster-model.ts'
import { defineAction, type ActionContext } from '../../../engine/action/action.ts'
import { RefusedError } from '../../../common/failure.ts'
import type { EtcdMember, Membership } from '../../access/client/answers.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import { nameOrId } from '../../access/client/membership.ts'
import {
  changeMembership,
  findLeaderEndpoint,
  readMembershipNow,
  memberMeant,
  type QueryTargets,
  queryTargetsExcept,
} from '../../quorum/guards/member-change.ts'
import { ofTheMembership } from '../service/membership-needs.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'

export const memberRemove = defineAction({
  name: 'etcd.member.remove',
  title: 'remove a member',
  replaces: 'member',
  doc: 'Permanently removes a member from the cluster. Never start etcd with the data of the removed member again. If the member is the leader, leadership is transferred first. Refuses to run unless the remaining members maintain quorum. A healthy voting member is removed only if the cluster keeps the specified failure tolerance. etcd does not enforce this, and would even shrink a two-member cluster to one. Asks for approval if the member has writes that the cluster lacks. Does nothing if the member was already removed.',
  effect: 'disrupt',
  needs: ['api', 'host', 'process'],
  names: { member: 'anyMember' },
  service: 'removes',
  subject: ['member', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member to remove'),
    id: z
      .string()
      .default('')
      .describe(
        'The member ID in lower-case hex. If set, only the member with this ID is removed, even if its name differs',
      ),
    margin: z
      .int()
      .min(0)
      .default(1)
      .describe(
        'Required failure tolerance after removing a healthy voting member. This is the number of further members that can fail without losing quorum',
      ),
  }),
  output: z.strictObject({
    id: z
      .string()
      .describe(
        'The member ID in lower-case hex. If the member was already removed, this is the ID from the input',
      ),
    removed: z.boolean().describe('True if this step removed it; false if it was already removed'),
    peerUrls: z.array(z.string()).describe('Its former peer URLs'),
    members: z.array(z.string()).describe('Names of the remaining members'),
  }),
  example: { cluster: 'demo', member: 'etcd-2', id: '8e9e05c52164694d' },
  timeoutMs: 120_000,
  disrupts: ({ cluster, member, id, margin }) => ({ cluster, removes: { member, id, margin } }),
  givesUp: findOwnWrites,
  predict: ({ member }, model) => memberGone(model, member),
  run: async ({ cluster, member, id }, context) => {
    const voices = queryTargetsExcept(context, cluster, member)
    const { members } = await readMembershipNow(voices)
    const entry = memberMeant(members, member, id)
    if (!entry) return { id, removed: false, peerUrls: [], members: members.map(nameOrId).toSorted() }
    await handOver(voices, entry, members)
    const left = (await without(voices, entry)).map(nameOrId).toSorted()
    return { id: entry.id, removed: true, peerUrls: [...entry.peerUrls], members: left }
  },
})

export const memberWithdraw = defineAction({
  name: 'etcd.member.withdraw',
  title: 'withdraw an added member',
  doc: 'Undoes etcd.member.add: removes the member with this ID if it is a learner or has never started. Refuses to remove a voting member that has started. Does nothing if it was already removed.',
  effect: 'change',
  needs: ['api', 'process'],
  subject: ['id', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    id: z.string().describe('Its ID from etcd.member.add, lower-case hex'),
  }),
  output: z.strictObject({
    removed: z.boolean().describe('True if this step removed it; false if it was already removed'),
  }),
  example: { cluster: 'demo', id: '8e9e05c52164694d' },
  predict: ({ id }, model) => memberGone(model, model.members.find((member) => member.id === id)?.name ?? ''),
  timeoutMs: 120_000,
  preconditions: [
    {
      name: 'member-withdrawable',
      requires: 'The member is a learner, has never started, or has already been removed.',
      inputs: ['cluster', 'id'],
      ...ofTheMembership,
      check: unlessRefused(planWithdrawal),
    },
  ],
  run: async (asked, context) => {
    const { voices, entry } = await planWithdrawal(asked, context)
    if (entry) await without(voices, entry)
    return { removed: entry !== undefined }
  },
})

async function planWithdrawal({ cluster, id }: Record<'cluster' | 'id', string>, context: ActionContext) {
  const voices = queryTargetsExcept(context, cluster, '')
  const entry = (await readMembershipNow(voices)).members.find((member) => member.id === id)
  if (!entry || !votes(entry)) return { voices, entry }
  throw new RefusedError(
    `${entry.name} (${id}) is now a voting member, so removing it could put quorum at risk. Use etcd.member.remove, which checks quorum first.`,
    { precondition: 'member-withdrawable' },
  )
}

const votes = ({ isLearner, name }: EtcdMember): boolean => !isLearner && name !== ''

/**
 * Transfers leadership to another voting member, so that clients do not have to wait for an election. Ignores errors,
 * because etcd will elect a leader anyway.
 */
async function handOver(
  { cluster, context, hosts }: QueryTargets,
  entry: EtcdMember,
  members: readonly EtcdMember[],
) {
  const etcd = context.cluster(cluster.name)
  const { signal } = context
  const own = cluster.members[entry.name]
  const status = own === undefined ? undefined : await ifAnswered(etcd.endpoint(own).status({ signal }))
  if (own === undefined || status?.leader !== entry.id || status.memberId !== entry.id) return
  const others = await Promise.all(hosts.map((host) => ifAnswered(etcd.endpoint(host).status({ signal }))))
  const able = new Set(members.filter((other) => other !== entry && votes(other)).map(({ id }) => id))
  const [next] = others
    .flatMap((other) => (other && able.has(other.memberId) ? [other] : []))
    .toSorted((a, b) => b.appliedIndex - a.appliedIndex)
  if (next) await ifAnswered(etcd.endpoint(own).moveLeader(next.memberId, { signal }))
}

function without(voices: QueryTargets, { id, name }: EtcdMember): Promise<Membership['members']> {
  return changeMembership({
    what: `the removal of ${name || id}`,
    voices,
    send: async (options) => (await findLeaderEndpoint(voices)).removeMember(id, options),
    found: ({ members }) => (members.some((member) => member.id === id) ? undefined : members),
  })
}
