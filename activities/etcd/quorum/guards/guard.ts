import { replaceFirst } from '../../findings/remedies.ts'
import type { ActionContext, Disruption, Pause, Removal, DataCopy } from '../../../engine/action/action.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { GuardName } from '../../../../dsl/policy/guards.ts'
import { checkTwice } from '../../../custom/check-twice.ts'
import { observedNow, reasonsText } from '../../../../dsl/inventory/member-status.ts'
import type { Refusal } from '../../../engine/action/kind.ts'
import { RefusedError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { type DataSeen, inspectCurrentMembers, inspectWithData } from '../status/as-it-is.ts'
import { listedMembers, quorumOf } from '../status/assess.ts'
import type { Inspection, MemberView } from '../status/inspection.ts'
import { whyDataBlocksRemoval, whyNotCopyData, wrongMembers } from '../status/judge-data.ts'
import { examineSilent } from '../status/silent-member.ts'
import { memberMeant } from './member-change.ts'
import {
  formerIdsOn,
  isLeftOut,
  isOwnSilentStray,
  isOwnStray,
  occupantName,
  findOccupant,
  refuseOtherDirectory,
  withOwnerChecked,
  whyForeign,
  whyShared,
} from './occupant.ts'
import { countedMembers, whyNotAdd, whyNotPromote, whyNotRemove } from './projected-quorum.ts'
import { isLocalOnly } from '../../access/client/membership.ts'
import { minorOf } from '../../access/client/versions.ts'
import { type EtcdHost, etcdHost, type ClusterScope } from '../../access/host/etcd-host.ts'
import { procedureOf } from '../../../../dsl/etcd/managers.ts'

/**
 * Checks that the cluster will maintain a healthy quorum without a member before that member is stopped, paused or
 * removed. Queries every member. Throws `RefusedError` if a guard refuses, and returns the refusals that an operator
 * has overridden. Stopping a member that is not running is always allowed.
 */
export function guardDisruption(
  context: ActionContext,
  disruption: Disruption | Pause | Removal,
): Promise<readonly Refusal[]> {
  if ('removes' in disruption) return guardRemoval(context, disruption)
  return 'pauses' in disruption ? guardPause(context, disruption) : guardStop(context, disruption)
}

const ifLeftOver = 'If that etcd is only left over, stop it yourself and move its data directory aside.'

async function guardStop(context: ActionContext, stop: Disruption): Promise<readonly Refusal[]> {
  const { cluster: name, host, alone, full } = stop
  const target = etcdHost(stop, context)
  const { cluster } = target
  if (cluster.managed)
    throw new RefusedError(`${name} was not disrupted. ${procedureOf(cluster.managed.by)}`, {
      code: 'not-available',
    })
  const occupant = await findOccupant(target)
  if (occupant.stopped) return []
  const shared = whyShared(context.inventory, cluster, host)
  if (shared !== undefined)
    throw new RefusedError(`etcd on ${host} was not taken out of service: ${shared}`, { guard: 'identity' })
  await refuseOtherDirectory(target, occupant)
  return checkTwice(context, async () => {
    const looked = await inspectWithData(context, name, full ? ['NOSPACE'] : [])
    const { seen } = looked
    const former = isLeftOut(cluster, seen, host)
    const member = former
      ? undefined
      : occupantName(seen, host, await withOwnerChecked(target, seen, occupant))
    const what = `${member ?? 'etcd'} on ${host} was not taken out of service`
    const { members } = seen
    const foreign = whyForeign(seen, name, occupant, formerIdsOn(cluster, host))
    const isOwn = async () =>
      isOwnStray(cluster, seen, host, occupant) || isOwnSilentStray(target, seen, occupant)
    if (foreign !== undefined && !(await isOwn()))
      return { what, members, refusals: refusal('identity', `${foreign} ${ifLeftOver}`) }
    if (member === undefined)
      return { what, members, refusals: former ? [] : await refusalsOfUnnamed(target, seen) }
    const refusals = await withSecondLook(target, looked, member, (known) => [
      ...refusalsOfStop(full ? withoutNoSpace(known) : known, member, alone),
      ...refusalsOfData(name, looked, member),
    ])
    return { what, members, refusals }
  })
}

const withoutNoSpace = (seen: Inspection): Inspection => ({
  ...seen,
  raised: seen.raised.filter(({ kind }) => kind !== 'NOSPACE'),
  alarms: seen.alarms.filter((_, at) => seen.raised[at]?.kind !== 'NOSPACE'),
})

/** Checks a host listed as a spare when there is no member list, because etcd there could be a voting member. */
async function refusalsOfUnnamed(target: EtcdHost, seen: Inspection): Promise<readonly Refusal[]> {
  if (seen.members.some(({ id }) => id !== '')) return []
  const { state, why } = await examineSilent(target, { member: 'etcd', host: target.name })
  if (state === 'down' || state === 'stalled') return []
  return refusal(
    'quorum',
    `could not determine whether it is a voting member, because no member returned the member list. ${why}`,
  )
}

/**
 * Returns the refusals from `judge`. If the only cause may be that the member is unreachable, first checks the member
 * from the cluster's hosts. A member that no host can reach does not contribute to quorum.
 */
async function withSecondLook(
  scope: ClusterScope,
  looked: DataSeen,
  member: string,
  judge: (seen: Inspection) => readonly Refusal[],
): Promise<readonly Refusal[]> {
  const seen = looked.forTakingOut(member)
  const refusals = judge(seen)
  const target = seen.byName[member]
  if (refusals.length === 0 || target?.serves !== 'unknown' || target.reachable) return refusals
  const { state } = await examineSilent(scope, { member, host: target.peerHost || target.host })
  if (state === 'alive' || state === 'unread') return refusals
  const members = seen.members.map((view): MemberView => (view === target ? { ...view, serves: 'no' } : view))
  return judge({ ...seen, members, byName: Object.fromEntries(members.map((view) => [view.name, view])) })
}

/**
 * Returns every reason why a member must not be stopped now. All reasons are needed, because overriding one guard does
 * not override the others. `member` is `undefined` if the host runs no member of the cluster. Stopping etcd on such a
 * host does not affect quorum, and neither does stopping a learner. A member known not to be serving can be stopped if
 * the others have quorum. `alone` means that the runbook intends to stop the only voting member.
 */
export function refusalsOfStop(
  seen: Inspection,
  member: string | undefined,
  alone = false,
): readonly Refusal[] {
  const target = member === undefined ? undefined : seen.byName[member]
  if (!target || target.isLearner) return []
  const others = seen.members.filter((view) => view.name !== member)
  const unwell = others.filter((view) => !view.healthy)
  // A removed member stays in the inspection for as long as the inventory lists it.
  if (seen.voters === 1 && listedMembers(seen.members).includes(target))
    return alone
      ? []
      : refusal('quorum', `it is the only voting member, so the cluster would be down. ${growFirst}`)
  const left = others.filter((view) => view.healthy && !view.isLearner).length
  const quorum = quorumOf(seen.voters)
  // A member that has its own alarm is going to be replaced, which requires stopping it.
  const own = seen.raised.filter((alarm) => !target.healthy && alarm.member === target.name)
  const isOut = target.serves === 'no' || own.some(({ kind }) => kind === 'CORRUPT')
  const remaining = `${left} of ${seen.voters} voting members would remain, but quorum requires ${quorum}.`
  const cause = unwell.length > 0 ? `${reasonsText(unwell)}.` : growFirst
  return [
    ...(isOut ? [] : refusalsOfOthers(unwell)),
    ...(isOut ? [] : refusalsOfAlarms(seen, (alarm) => !own.includes(alarm))),
    ...undecided(seen),
    ...(left < quorum ? refusal('quorum', `${remaining} ${cause}`) : []),
  ]
}

const growFirst = 'Expand the cluster to three members first.'

const refusal = (guard: GuardName, why: string): readonly Refusal[] => [{ guard, why }]

const refusalsOfOthers = (unhealthy: readonly MemberView[]): readonly Refusal[] =>
  unhealthy.length > 0
    ? refusal('health', `all other members must be healthy, but ${reasonsText(unhealthy)}.`)
    : []

function refusalsOfAlarms(
  { raised, alarms }: Inspection,
  counts: (alarm: Inspection['raised'][number]) => boolean,
): readonly Refusal[] {
  const texts = raised.flatMap((alarm, at) => (counts(alarm) ? [alarms[at]] : []))
  return texts.length > 0 ? refusal('alarm', `an alarm is active: ${texts.join(', ')}.`) : []
}

/** Tolerates the NOSPACE alarm, because a member is paused for defragmentation, which frees space. */
function guardPause(context: ActionContext, { cluster: name, pauses }: Pause): Promise<readonly Refusal[]> {
  return checkTwice(context, async () => {
    const looked = await inspectWithData(context, name, ['NOSPACE'])
    return {
      what: `${pauses.member} was not defragmented`,
      members: looked.seen.members,
      refusals: [...refusalsOfPause(looked.seen, pauses), ...refusalsOfData(name, looked, pauses.member)],
    }
  })
}

/**
 * Returns every reason why a member must not be paused now. All other members must be healthy, even if the runbook
 * accepts an outage during the pause.
 */
export function refusalsOfPause(seen: Inspection, { member, outage }: Pause['pauses']): readonly Refusal[] {
  const target = seen.byName[member]
  if (!target) return refusal('identity', `${member} is not a member.`)
  const unwell = seen.members.filter(({ healthy, name }) => !healthy && name !== member)
  return [
    ...(target.healthy ? [] : refusal('health', `it is not healthy: ${target.why}.`)),
    ...refusalsOfAlarms(seen, ({ kind }) => kind !== 'NOSPACE'),
    ...refusalsOfOthers(unwell),
    ...(outage ? [] : refusalsOfStop({ ...seen, raised: [] }, member)),
  ]
}

function guardRemoval(context: ActionContext, { cluster, removes }: Removal): Promise<readonly Refusal[]> {
  return checkTwice(context, async () => {
    // A removal cannot be undone, so do not reuse an earlier hash comparison.
    const looked = await inspectWithData(context, cluster, [], 'none')
    const { seen } = looked
    const member = memberMeant(seen.members, removes.member, removes.id)?.name
    const scope = { context, cluster: clusterNamed(context.inventory, cluster) }
    return {
      what: `${removes.member} was not removed from ${cluster}`,
      members: seen.members,
      refusals: await withSecondLook(scope, looked, member ?? '', (known) => [
        ...undecided(known),
        ...refusalsOfRemoval(known, removes),
        ...refusalsOfData(cluster, looked, member),
      ]),
    }
  })
}

/** If the members' data differs, only a member with incorrect data can be taken out. Learners are not checked. */
function refusalsOfData(
  cluster: string,
  { seen, held }: DataSeen,
  member: string | undefined,
): readonly Refusal[] {
  const target = member === undefined ? undefined : seen.byName[member]
  if (!target || target.isLearner || seen.voters === 1) return []
  const why = whyDataBlocksRemoval(held, seen.quorum, target.name)
  return dataRefusal(cluster, why, wrongMembers(held, seen.quorum))
}

const dataRefusal = (
  cluster: string,
  why: string | undefined,
  wrong: readonly string[],
): readonly Refusal[] =>
  why === undefined ? [] : refusal('data', wrong.length > 0 ? `${why} ${replaceFirst(cluster, wrong)}` : why)

/** Checks that incorrect data is not copied to a backup or to a new member. */
export function guardDataCopy(
  context: ActionContext,
  { cluster, by }: DataCopy,
): Promise<readonly Refusal[]> {
  return checkTwice(context, async () => {
    const { seen, held } = await inspectWithData(context, cluster, ['NOSPACE'])
    if (seen.clusterId === '' && seen.members.some(({ reachable }) => reachable))
      return {
        what: `no data from ${cluster} was copied`,
        members: seen.members,
        refusals: refusal('data', seen.quorumWhy),
      }
    const from = by === 'backup' || seen.leader === '' ? undefined : seen.leader
    const why = seen.voters === 1 ? undefined : whyNotCopyData(held, seen.quorum, from)
    return {
      what: by === 'backup' ? `no backup of ${cluster} was taken` : `no member was added to ${cluster}`,
      members: seen.members,
      refusals: dataRefusal(cluster, why, wrongMembers(held, seen.quorum)),
    }
  })
}

/**
 * Returns the reason why a member must not be removed. The `margin` guard refuses if quorum would remain but failure
 * tolerance would be too low.
 */
export function refusalsOfRemoval(
  seen: Inspection,
  { member, id, margin }: Removal['removes'],
): readonly Refusal[] {
  const target = memberMeant(seen.members, member, id)
  if (!target) return []
  const seats = countedMembers(seen.members)
  const why = whyNotRemove(seats, target.id, margin)
  if (why === undefined) return []
  if (!target.isLearner && seen.voters === 1) return refusal('last', why)
  return refusal(whyNotRemove(seats, target.id, 0) === undefined ? 'margin' : 'quorum', why)
}

/**
 * Checks that a member can be added now. etcd itself would accept a voting member that stalls a single-member cluster.
 */
export async function guardAddition(
  context: ActionContext,
  asked: { readonly cluster: string; readonly member: string; readonly learner: boolean },
): Promise<Inspection> {
  const { cluster, member, learner } = asked
  const seen = await inspectCurrentMembers(context, cluster)
  const why =
    undecided(seen)[0]?.why ??
    whyNoLearner(seen, learner) ??
    whyOutOfReach(clusterNamed(context.inventory, cluster), seen) ??
    whyNotAdd(countedMembers(seen.members), learner, seen.byName[seen.leader]?.version)
  if (why === undefined) return seen
  const unwell = seen.members.filter(({ id, healthy }) => id !== '' && !healthy).map(({ why }) => why)
  throw new RefusedError(`${member} was not added to ${cluster}: ${[why, ...unwell].join(' ')}`, {
    guard: 'membership',
    sight: observedNow(seen.members),
  })
}

/** Checks that a learner can be promoted now. The caller has just confirmed that the learner is alive. */
export async function guardPromotion(
  context: ActionContext,
  { cluster, member, id }: { readonly cluster: string; readonly member: string; readonly id: string },
): Promise<void> {
  const seen = await inspectCurrentMembers(context, cluster)
  const seats = countedMembers(seen.members).map((seat) => (seat.id === id ? { ...seat, alive: true } : seat))
  const why = undecided(seen)[0]?.why ?? whyNotPromote(seats, id)
  if (why !== undefined)
    throw new RefusedError(`${member} was not promoted in ${cluster}: ${why}`, {
      guard: 'membership',
      sight: observedNow(seen.members),
    })
}

/** Refuses a learner before etcd 3.4, because an older leader would add it as a voting member. */
function whyNoLearner({ version }: Inspection, learner: boolean): string | undefined {
  if (!learner || version === '' || minorOf(version) >= 4) return undefined
  return `etcd ${version} does not support learners. Upgrade to 3.4 or newer first.`
}

/** Refuses if a member has only etcd's default peer URL (localhost). A new member would use it to connect to itself. */
export function whyOutOfReach(
  cluster: Cluster,
  { members }: Pick<Inspection, 'members'>,
): string | undefined {
  const local = members.find(({ host, peerUrls }) => isLocalOnly(cluster, host, peerUrls))
  return (
    local &&
    `${local.name} has the peer URL ${local.peerUrls.join(', ')}, which no other host can reach. Use etcd-expand, which updates it to the real address first.`
  )
}

function undecided(seen: Inspection): readonly Refusal[] {
  if (!seen.members.some(({ reachable }) => reachable))
    return refusal('identity', `no member reported which cluster it belongs to. ${seen.quorumWhy}`)
  if (seen.clusterId === '') return refusal('identity', 'the members report different cluster IDs.')
  if (seen.leader === '') return refusal('leader', 'the members do not agree on a leader.')
  return []
}
