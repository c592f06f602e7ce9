import { z } from 'zod'
import { memberAdded } from '../../../../dsl/inventory/cluster-model.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { RefusedError } from '../../../common/failure.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import type { EtcdMember } from '../../access/client/answers.ts'
import { hostOfPeer, nameOrId } from '../../access/client/membership.ts'
import { initialClusterText } from '../../config/files/member-settings.ts'
import { newPeerUrl } from '../../config/files/member-urls.ts'
import { guardAddition } from '../../quorum/guards/guard.ts'
import {
  changeMembership,
  findLeaderEndpoint,
  readMembershipNow,
  type QueryTargets,
  queryTargetsExcept,
} from '../../quorum/guards/member-change.ts'
import { ofTheMembership } from '../service/membership-needs.ts'
import { renewBeforeAdding } from '../upgrade/log-renew.ts'
import { peerUrlList } from './peer-url-list.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  member: z.string().describe('The name of the new member'),
  host: z.string().describe('The host that the new member will run on'),
  learner: z.boolean().default(true).describe('Add it as a learner, which must be promoted before it votes'),
  peerUrls: peerUrlList.describe(
    'The peer URLs of the new member, such as the URLs of the member being replaced on the same host. Empty by default',
  ),
})
type Input = z.output<typeof input>

export const memberAdd = defineAction({
  name: 'etcd.member.add',
  title: 'add a member',
  replaces: 'member',
  doc: 'Adds a member to the cluster with the peer URL of the given host. The URL uses the same scheme as the other peers. By default the member is added as a learner, which does not vote. Quorum is therefore not affected while the member has not started yet. Returns the initial cluster that the member must be started with. Refuses to add a second learner. Refuses to run while another added member has not started, or while the data of the leader differs from that of the majority. Refuses to run while a voting member is down, unless the etcd version allows it. etcd 3.5.30, 3.6.11 and 3.7 allow it if the healthy voting members form a quorum of the enlarged cluster. If an earlier attempt already added the member and it has not started, that member is reused. On etcd 3.6, if another member recently moved away from the peer URL, the action first forces a raft snapshot on the members. Without that snapshot, they might fail to restart.',
  effect: 'change',
  needs: ['api', 'host', 'process'],
  names: { member: 'anyMember' },
  subject: ['member', 'host'],
  input,
  output: z.strictObject({
    id: z.string().describe('ID of the added member, lower-case hex'),
    member: z.string().describe('The name of the new member'),
    peerUrl: z.string().describe('Its first peer URL'),
    initialCluster: z
      .string()
      .describe(
        'The initial cluster that the member must be started with: names and peer URLs of all members',
      ),
    members: z.array(z.string()).describe('Names of all members, including the new one'),
    adopted: z.boolean().describe('True if an earlier attempt had already added the member'),
  }),
  example: { cluster: 'demo', member: 'etcd-4', host: 'host-4' },
  timeoutMs: 600_000,
  copiesData: ({ cluster }) => ({ cluster, by: 'member' }),
  predict: ({ member: name, host, learner }, model) => memberAdded(model, { name, host, learner }),
  preconditions: [
    {
      name: 'member-addable',
      requires:
        'The name and peer URLs of the new member are not in use, and all other members have started.',
      inputs: ['cluster', 'member', 'host', 'learner', 'peerUrls'],
      ...ofTheMembership,
      check: unlessRefused(plannedAddition),
    },
  ],
  run: async (asked, context) => {
    const { voices, before, wanted, own } = await plannedAddition(asked, context)
    if (own) return output(own, before, wanted, true)
    const seen = await guardAddition(context, asked)
    if (await renewBeforeAdding(asked.cluster, seen, wanted.urls, context))
      await guardAddition(context, asked)
    const { added, members } = await addedBy(voices, wanted)
    return output(added, members, wanted, false)
  },
})

type Wanted = Pick<Input, 'cluster' | 'member' | 'learner'> & { readonly urls: readonly string[] }

/**
 * Plans the addition. `own` is set to the member if an earlier attempt already added it. Throws `RefusedError` if the
 * member cannot be added.
 */
async function plannedAddition({ cluster, member, host, learner, peerUrls }: Input, context: ActionContext) {
  const voices = queryTargetsExcept(context, cluster, member)
  const layout = layoutOn(voices.cluster, host)
  const before = (await readMembershipNow(voices)).members
  const ofPeers = before.flatMap((other) => other.peerUrls)
  // A member has no name until it starts, so one of its URLs must identify its host.
  const tellsHost = hostOfPeer(voices.cluster, { peerUrls: [...peerUrls] }) === host
  const urls = tellsHost ? peerUrls : [newPeerUrl(layout, ofPeers), ...peerUrls]
  const wanted = { cluster, member, learner, urls }
  const own = before.find((other) => other.peerUrls.some((url) => urls.includes(url)))
  const others = before.filter((other) => other !== own)
  const why = whyTaken(own, others, wanted) ?? whyUnstarted(others)
  if (why !== undefined) throw new RefusedError(why, { precondition: 'member-addable' })
  return { voices, before, wanted, own }
}

function whyTaken(holder: EtcdMember | undefined, others: readonly EtcdMember[], wanted: Wanted) {
  const { cluster, member, urls, learner } = wanted
  const namesake = others.find(({ name }) => name === member)
  if (namesake)
    return `${cluster} already has a member named ${member} at ${namesake.peerUrls.join(', ')}. Choose another name, or remove that member first.`
  if (!holder || (holder.name === '' && holder.isLearner === learner)) return undefined
  const url = urls.find((each) => holder.peerUrls.includes(each))
  return holder.name === ''
    ? `A ${holder.isLearner ? 'learner' : 'voting member'} (${holder.id}) with the peer URL ${url} was already added to ${cluster} but never started. Withdraw it first.`
    : `${url} is already the peer URL of ${holder.name}.`
}

/** A member that has not started has no name yet, and a new member needs the names of all members to start. */
function whyUnstarted(members: readonly EtcdMember[]): string | undefined {
  const unstarted = members.find(({ name }) => name === '')
  return (
    unstarted &&
    `${nameOrId(unstarted)} at ${unstarted.peerUrls.join(', ')} was added but never started, so no other member can join. Start it, or withdraw it first.`
  )
}

/** Adds the member and returns it with the new membership. */
async function addedBy(voices: QueryTargets, { urls, learner }: Wanted) {
  return changeMembership({
    what: `adding ${urls.join(', ')}`,
    voices,
    send: async (options) => (await findLeaderEndpoint(voices)).addMember(urls, learner, options),
    found: ({ members }) => {
      const added = members.find(
        ({ name, peerUrls, isLearner }) =>
          name === '' && isLearner === learner && peerUrls.some((url) => urls.includes(url)),
      )
      return added && { added, members }
    },
  })
}

function output(added: EtcdMember, members: readonly EtcdMember[], { member }: Wanted, adopted: boolean) {
  const named = members.map(({ id, name, peerUrls }) => [id === added.id ? member : name, peerUrls] as const)
  return {
    id: added.id,
    member,
    peerUrl: added.peerUrls[0] ?? '',
    initialCluster: initialClusterText(Object.fromEntries(named)),
    members: named.map(([name]) => name).toSorted(),
    adopted,
  }
}
