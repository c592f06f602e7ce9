import type { ActionContext, Disruption, Pause, Removal, DataCopy } from '../../engine/action/action.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { GuardName } from '../../../dsl/policy/guards.ts'
import { checkTwice } from '../../custom/check-twice.ts'
import type { Refusal } from '../../engine/action/kind.ts'
import { RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { type DataSeen, inspectAsItIs, inspectWithData } from '../inspect/as-it-is.ts'
import { quorumOf } from '../inspect/assess.ts'
import type { Inspection, MemberView } from '../inspect/inspection.ts'
import { whyKeepData, whyNotTakeData } from '../inspect/judge-data.ts'
import { examineSilent } from '../inspect/silent-member.ts'
import { memberMeant } from './member-change.ts'
import {
  formerIdsOn,
  isLeftOut,
  isOwnStray,
  memberOn,
  findOccupant,
  whyForeign,
  whyShared,
} from './occupant.ts'
import { quorumSeats, whyNotAdd, whyNotPromote, whyNotRemove } from './projected-quorum.ts'
import { isLocalOnly } from '../client/membership.ts'
import { minorOf } from '../client/versions.ts'

/**
 * Checks that the cluster keeps a healthy quorum without a member, before that member is stopped, paused or removed.
 * Asks every member. Throws `RefusedError` if a guard refuses. Returns the refusals that a person has overridden. A
 * member that does not run may always be stopped.
 */
export function guardDisruption(
  context: ActionContext,
  disruption: Disruption | Pause | Removal,
): Promise<readonly Refusal[]> {
  if ('removes' in disruption) return guardRemoval(context, disruption)
  return 'pauses' in disruption ? guardPause(context, disruption) : guardStop(context, disruption)
}

async function guardStop(
  context: ActionContext,
  { cluster: name, host, alone }: Disruption,
): Promise<readonly Refusal[]> {
  const cluster = clusterNamed(context.inventory, name)
  const occupant = await findOccupant(context, name, host)
  if (occupant.stopped) return []
  const shared = whyShared(context.inventory, cluster, host)
  if (shared !== undefined)
    throw new RefusedError(`etcd on ${host} was not taken out of service: ${shared}`, { guard: 'identity' })
  return checkTwice(context, async () => {
    const looked = await inspectWithData(context, name)
    const { seen } = looked
    const former = isLeftOut(cluster, seen, host)
    const member = former ? undefined : memberOn(seen, host, occupant)
    const what = `${member ?? 'etcd'} on ${host} was not taken out of service`
    const foreign = isOwnStray(cluster, seen, host, occupant)
      ? undefined
      : whyForeign(seen, name, occupant, formerIdsOn(cluster, host))
    if (foreign !== undefined) return { what, refusals: refusal('identity', foreign) }
    if (member === undefined)
      return { what, refusals: former ? [] : await refusalsOfUnnamed(context, cluster, seen, host) }
    const refusals = await withSecondLook(context, cluster, { seen, member }, (known) => [
      ...refusalsOfStop(known, member, alone),
      ...refusalsOfData(looked, member),
    ])
    return { what, refusals }
  })
}

/** Without a membership, an etcd on a host that the inventory has as a spare may be a voter. */
async function refusalsOfUnnamed(
  context: ActionContext,
  cluster: Cluster,
  seen: Inspection,
  host: string,
): Promise<readonly Refusal[]> {
  if (seen.members.some(({ id }) => id !== '')) return []
  const { state, why } = await examineSilent(context, cluster, { member: 'etcd', host })
  if (state === 'down' || state === 'stalled') return []
  return refusal(
    'quorum',
    `it is unknown whether it is a voter, because no member returned the membership. ${why}`,
  )
}

/**
 * Returns what `judge` refuses. If that may be only because the member is silent, first asks the hosts. A member that no
 * host hears from adds nothing to the quorum.
 */
async function withSecondLook(
  context: ActionContext,
  cluster: Cluster,
  { seen, member }: { readonly seen: Inspection; readonly member: string },
  judge: (seen: Inspection) => readonly Refusal[],
): Promise<readonly Refusal[]> {
  const refusals = judge(seen)
  const target = seen.byName[member]
  if (refusals.length === 0 || target?.serves !== 'unknown' || target.reachable) return refusals
  const { state } = await examineSilent(context, cluster, { member, host: target.peerHost || target.host })
  if (state === 'alive' || state === 'unread') return refusals
  const members = seen.members.map((view): MemberView => (view === target ? { ...view, serves: 'no' } : view))
  return judge({ ...seen, members, byName: Object.fromEntries(members.map((view) => [view.name, view])) })
}

/**
 * Returns all reasons why a member must not be stopped now, because overriding one guard does not override the others.
 * Pure. `member` is `undefined` if the host runs no member of the cluster. The quorum depends neither on such a host nor
 * on a learner. A member that is known not to serve may be stopped if the others have a quorum. `alone` means that
 * the runbook wants to stop the only voter.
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
  if (seen.voters === 1)
    return alone ? [] : refusal('quorum', `it is the only voter, and the cluster would be down. ${growFirst}`)
  const left = others.filter((view) => view.healthy && !view.isLearner).length
  const quorum = quorumOf(seen.voters)
  // A member with an alarm of its own is replaced, and has to be stopped for that.
  const own = seen.raised.filter((alarm) => !target.healthy && alarm.member === target.name)
  const isOut = target.serves === 'no' || own.some(({ kind }) => kind === 'CORRUPT')
  return [
    ...(isOut
      ? []
      : [...refusalsOfOthers(unwell), ...refusalsOfAlarms(seen, (alarm) => !own.includes(alarm))]),
    ...undecided(seen),
    ...(left < quorum
      ? refusal(
          'quorum',
          `${left} of ${seen.voters} voters would be left, and the quorum is ${quorum}. ${unwell.length > 0 ? `${whys(unwell)}.` : growFirst}`,
        )
      : []),
  ]
}

const growFirst = 'Grow the cluster to three members first.'

const refusal = (guard: GuardName, why: string): readonly Refusal[] => [{ guard, why }]

const refusalsOfOthers = (unhealthy: readonly MemberView[]): readonly Refusal[] =>
  unhealthy.length > 0 ? refusal('health', `the others must all be well, and ${whys(unhealthy)}.`) : []

function refusalsOfAlarms(
  { raised, alarms }: Inspection,
  counts: (alarm: Inspection['raised'][number]) => boolean,
): readonly Refusal[] {
  const texts = raised.flatMap((alarm, at) => (counts(alarm) ? [alarms[at]] : []))
  return texts.length > 0 ? refusal('alarm', `an alarm is raised: ${texts.join(', ')}.`) : []
}

const whys = (members: readonly MemberView[]): string =>
  members.map(({ why }) => why.replace(/\.$/, '')).join('; ')

/** Tolerates the alarm NOSPACE, because a member is paused for a defragmentation, which frees space. */
function guardPause(context: ActionContext, { cluster: name, pauses }: Pause): Promise<readonly Refusal[]> {
  return checkTwice(context, async () => {
    const looked = await inspectWithData(context, name, ['NOSPACE'])
    return {
      what: `${pauses.member} was not defragmented`,
      refusals: [...refusalsOfPause(looked.seen, pauses), ...refusalsOfData(looked, pauses.member)],
    }
  })
}

/**
 * Returns all reasons why a member must not be paused now. Pure. All other members must be healthy, even if the runbook
 * accepts that the cluster is down during the pause.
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
    // A removal cannot be undone.
    const looked = await inspectWithData(context, cluster, [], 'none')
    const { seen } = looked
    const member = memberMeant(seen.members, removes.member, removes.id)?.name
    const source = clusterNamed(context.inventory, cluster)
    return {
      what: `${removes.member} was not removed from ${cluster}`,
      refusals: await withSecondLook(context, source, { seen, member: member ?? '' }, (known) => [
        ...undecided(known),
        ...refusalsOfRemoval(known, removes),
        ...refusalsOfData(looked, member),
      ]),
    }
  })
}

/** If the members have different data, only a member with wrong data may go. Learners are not checked. */
function refusalsOfData({ seen, held }: DataSeen, member: string | undefined): readonly Refusal[] {
  const target = member === undefined ? undefined : seen.byName[member]
  if (!target || target.isLearner || seen.voters === 1) return []
  const why = whyKeepData(held, seen.quorum, target.name)
  return why === undefined ? [] : refusal('data', why)
}

/** Checks that wrong data is not copied to a backup or to a new member. */
export function guardDataCopy(
  context: ActionContext,
  { cluster, by }: DataCopy,
): Promise<readonly Refusal[]> {
  return checkTwice(context, async () => {
    const { seen, held } = await inspectWithData(context, cluster, ['NOSPACE'])
    if (seen.clusterId === '' && seen.members.some(({ reachable }) => reachable))
      return { what: `no data of ${cluster} was copied`, refusals: refusal('data', seen.quorumWhy) }
    const from = by === 'backup' || seen.leader === '' ? undefined : seen.leader
    const why = seen.voters === 1 ? undefined : whyNotTakeData(held, seen.quorum, from)
    return {
      what: by === 'backup' ? `no backup of ${cluster} was taken` : `no member was added to ${cluster}`,
      refusals: why === undefined ? [] : refusal('data', why),
    }
  })
}

/**
 * Returns the reason why a member must not be removed. Pure. The guard `margin` refuses if a quorum would be left, but
 * too few voters could fail after that.
 */
export function refusalsOfRemoval(
  seen: Inspection,
  { member, id, margin }: Removal['removes'],
): readonly Refusal[] {
  const target = memberMeant(seen.members, member, id)
  if (!target) return []
  const seats = quorumSeats(seen.members)
  const why = whyNotRemove(seats, target.id, margin)
  if (why === undefined) return []
  if (!target.isLearner && seen.voters === 1) return refusal('last', why)
  return refusal(whyNotRemove(seats, target.id, 0) === undefined ? 'margin' : 'quorum', why)
}

/** Checks that a member may be added now. etcd itself would allow a new voter that blocks a cluster of one. */
export async function guardAddition(
  context: ActionContext,
  asked: { readonly cluster: string; readonly member: string; readonly learner: boolean },
): Promise<Inspection> {
  const { cluster, member, learner } = asked
  const seen = await inspectAsItIs(context, cluster)
  const why =
    undecided(seen)[0]?.why ??
    whyNoLearner(seen, learner) ??
    whyOutOfReach(clusterNamed(context.inventory, cluster), seen) ??
    whyNotAdd(quorumSeats(seen.members), learner, seen.byName[seen.leader]?.version)
  if (why === undefined) return seen
  const unwell = seen.members.filter(({ id, healthy }) => id !== '' && !healthy).map(({ why }) => why)
  throw new RefusedError(`${member} was not added to ${cluster}: ${[why, ...unwell].join(' ')}`, {
    guard: 'membership',
  })
}

/** Checks that a learner may be promoted now. The caller has just seen that the learner is alive. */
export async function guardPromotion(
  context: ActionContext,
  { cluster, member, id }: { readonly cluster: string; readonly member: string; readonly id: string },
): Promise<void> {
  const seen = await inspectAsItIs(context, cluster)
  const seats = quorumSeats(seen.members).map((seat) => (seat.id === id ? { ...seat, alive: true } : seat))
  const why = undecided(seen)[0]?.why ?? whyNotPromote(seats, id)
  if (why !== undefined)
    throw new RefusedError(`${member} was not promoted in ${cluster}: ${why}`, { guard: 'membership' })
}

/** Refuses a learner before etcd 3.4, because an older leader would add it as a voter. */
function whyNoLearner({ version }: Inspection, learner: boolean): string | undefined {
  if (!learner || version === '' || minorOf(version) >= 4) return undefined
  return `etcd ${version} has no learners. Upgrade to 3.4 or newer first.`
}

/** Refuses while a member has only etcd's default peer URL, which the new member would take for itself. Pure. */
export function whyOutOfReach(
  cluster: Cluster,
  { members }: Pick<Inspection, 'members'>,
): string | undefined {
  const local = members.find(({ host, peerUrls }) => isLocalOnly(cluster, host, peerUrls))
  return (
    local &&
    `${local.name} has the peer URL ${local.peerUrls.join(', ')}, which no other host can reach. etcd-expand gives it its real address first.`
  )
}

function undecided(seen: Inspection): readonly Refusal[] {
  if (!seen.members.some(({ reachable }) => reachable))
    return refusal('identity', `no member tells which cluster it belongs to. ${seen.quorumWhy}`)
  if (seen.clusterId === '') return refusal('identity', 'the members report different cluster IDs.')
  if (seen.leader === '') return refusal('leader', 'the members do not agree on a leader.')
  return []
}
