import { z } from 'zod'
import { memberStarted } from '../../../../dsl/inventory/cluster-model.ts'
import { type ActionContext, defineAction, type Precondition } from '../../../engine/action/action.ts'
import { no, unknown, yes } from '../../../common/answer.ts'
import { readDataDirectories, type DataDirectory } from '../../access/host/data-directories.ts'
import { canCreateLog } from '../../access/host/places.ts'
import { readOwner } from '../../access/managers/owner.ts'
import type { EtcdMember, Membership } from '../../access/client/answers.ts'
import { hostOfPeer, nameOrId } from '../../access/client/membership.ts'
import { readMembershipNow, queryTargetsExcept } from '../../quorum/guards/member-change.ts'
import { attempt, RefusedError } from '../../../common/failure.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { ofTheMembership } from './membership-needs.ts'
import { refuseSecondInstance } from '../../diagnosis/start/never-on-both.ts'
import { startPreconditions } from './preconditions.ts'
import { startedMember, startEtcd } from './start.ts'
import { etcdHost, type OnHost, type EtcdHost } from '../../access/host/etcd-host.ts'
import { type EtcdLayout, peerUrl } from '../../../../dsl/etcd/layout.ts'

interface Joining extends OnHost {
  readonly member: string
}

const awaitsJoin: Precondition<Joining> = {
  name: 'member-awaits-join',
  requires:
    'The member list has an entry for the host. Either that member has never started, or its data is on the host.',
  inputs: ['cluster', 'member', 'host'],
  ...ofTheMembership,
  check: async (asked, context) => {
    const { verdict } = await plannedJoin(asked, context)
    return verdict.kind === 'refused' ? no(notStarted(asked, verdict.why)) : yes
  },
}

const dataFree: Precondition<Joining> = {
  name: 'no-other-data',
  requires: "The host has no data other than the new member's.",
  inputs: ['cluster', 'member', 'host'],
  establishedBy: ['dir.setAside', 'dir.deactivate'],
  check: async (asked, context) => {
    const { remote: host, layout } = etcdHost(asked, context)
    const { inPlace } = await readDataDirectories(host, layout)
    if (inPlace?.unreadable !== undefined) return unknown(inPlace.unreadable)
    return !inPlace || inPlace.empty ? yes : awaitsJoin.check(asked, context)
  },
}

const logCreatable: Precondition<OnHost> = {
  name: 'log-creatable',
  requires: 'The WAL directory is neither a mount point nor a symlink.',
  inputs: ['cluster', 'host'],
  check: (where, context) => {
    const { remote: host, layout } = etcdHost(where, context)
    return canCreateLog(host, layout)
  },
}

export const serviceJoin = defineAction({
  name: 'service.join',
  title: 'start a new member',
  doc: 'Starts etcd on a host that has no data, so that it joins its cluster as a new member. The member list must contain an unstarted member with this peer URL, and the data directory must be empty or missing. Otherwise, the action refuses. A member that has run before must not start without its data, because it would be missing writes that it acknowledged. Changes the owner of the data directory to the etcd user. If the member has already started to join, it is restarted with its data.',
  effect: 'change',
  needs: ['api', 'host', 'process'],
  names: { member: 'anyMember' },
  service: 'starts',
  subject: ['member', 'host'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The name of the new member'),
    host: z.string().describe('The host to start it on'),
  }),
  output: startedMember,
  example: { cluster: 'demo', member: 'etcd-4', host: 'host-4' },
  timeoutMs: 180_000,
  predict: ({ host }, model) => memberStarted(model, host),
  preconditions: [logCreatable, dataFree, awaitsJoin, ...startPreconditions],
  run: async (asked, context) => {
    const target = etcdHost(asked, context)
    const { remote: host, layout } = target
    const { membership, verdict } = await plannedJoin(asked, context)
    if (verdict.kind === 'refused')
      throw new RefusedError(notStarted(asked, verdict.why), { precondition: 'member-awaits-join' })
    const hasData = verdict.kind === 'again'
    if (hasData) await refuseSecondInstance(target)
    const owner = hasData ? '' : await ownerFor(target)
    const memberId = verdict.entry.id
    const first = { script: joinScript, words: [layout.dataDir, owner] }
    const { proven } = await startEtcd(context, { host, layout, memberId, hasData, first })
    return { state: 'running', memberId, clusterId: membership.clusterId, proven }
  },
})

const notStarted = ({ member, host }: Joining, why: string): string =>
  `${member} was not started on ${host}: ${why}`

async function plannedJoin(asked: Joining, context: ActionContext) {
  const { member, host: at } = asked
  const { remote: host, layout, cluster } = etcdHost(asked, context)
  const [membership, { inPlace }] = await Promise.all([
    readMembershipNow(queryTargetsExcept(context, asked.cluster, member)),
    readDataDirectories(host, layout),
  ])
  const expected = membership.members.find((each) => hostOfPeer(cluster, each) === at)
  const verdict = judgeJoin({ host: at, layout, membership, member, expected, ...(inPlace && { inPlace }) })
  return { membership, verdict }
}

export interface JoinFacts {
  readonly host: string
  readonly layout: EtcdLayout
  readonly member: string
  readonly membership: Membership
  readonly inPlace?: DataDirectory
  /** The member whose peer URLs resolve to the host, in case they differ from the URL in the inventory. */
  readonly expected?: EtcdMember | undefined
}

export type JoinVerdict =
  | { readonly kind: 'join'; readonly entry: EtcdMember }
  /** The member has already started to join, and its data exists. */
  | { readonly kind: 'again'; readonly entry: EtcdMember }
  | { readonly kind: 'refused'; readonly why: string }

/** Decides whether a member is allowed to start on a host without data. */
export function judgeJoin({ host, layout, member, membership, inPlace, expected }: JoinFacts): JoinVerdict {
  const url = peerUrl(layout)
  const entry = membership.members.find(({ peerUrls }) => peerUrls.includes(url)) ?? expected
  const refused = (why: string): JoinVerdict => ({ kind: 'refused', why })
  if (!entry) {
    const known = membership.members.map((other) => `${nameOrId(other)} at ${other.peerUrls.join(', ')}`)
    return refused(
      `no member has the peer URL ${url}. The cluster has ${known.join('; ')}. Add the member first.`,
    )
  }
  if (entry.name !== '' && entry.name !== member)
    return refused(`${url} is the peer URL of ${entry.name}, not of ${member}.`)
  const { identity } = inPlace ?? {}
  if (identity?.memberId === entry.id && identity.clusterId === membership.clusterId)
    return { kind: 'again', entry }
  if (identity) {
    const known = membership.members.some(({ id }) => id === identity.memberId)
    const whose = known ? 'another member' : 'which was removed or belongs to a different cluster'
    return refused(
      `${layout.dataDir} on ${host} contains the data of member ${identity.memberId}, ${whose}. Move it aside first.`,
    )
  }
  if (inPlace && !inPlace.empty)
    return refused(
      `${layout.dataDir} on ${host} is not empty, and it is not known which member its data belongs to. Move it aside first.`,
    )
  if (entry.name === '') return { kind: 'join', entry }
  return refused(
    `${member} (${entry.id}) has run before, but its data is missing. Starting it without that data would lose writes that it acknowledged. Remove the member and add it again.`,
  )
}

/** Returns the etcd user on a host. Falls back to the etcd user on another member's host. Returns "" if unknown. */
async function ownerFor({ name: at, cluster, context }: EtcdHost): Promise<string> {
  const ownerOn = (name: string) => readOwner(context.host(name), layoutOn(cluster, name))
  const own = await ownerOn(at)
  if (own !== '') return own
  const others = Object.values(cluster.members).filter((host) => host !== at)
  const owners = await Promise.all(others.map((name) => attempt(() => ownerOn(name))))
  return owners.flatMap((owner) => ('value' in owner && owner.value !== '' ? [owner.value] : []))[0] ?? ''
}

const joinScript = shellScript('etcd/operations/service/join.sh')
