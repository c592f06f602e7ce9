import type { Alarm, EtcdMember, Membership } from '../client/answers.ts'
import { mainCluster } from '../client/main-cluster.ts'
import { type RuleFinding, found } from '../messages/explain.ts'
import type { MemberResponses } from '../client/sweep.ts'

/** The state that the members agree on, and the points on which they disagree. */
export interface Common {
  readonly membership: Membership | undefined
  readonly clusterId: string
  readonly leaderId: string
  readonly committed: number
  readonly alarms: readonly (Alarm & { readonly member: string; readonly text: string })[]
  readonly disagreements: readonly RuleFinding[]
  /** Members whose hosts report a different cluster. Their responses are otherwise ignored. */
  readonly strays: readonly string[]
  /** True if several clusters responded and the correct one could not be determined. */
  readonly split: boolean
}

/** Compares the responses of all members. `wrong` lists the members whose keys are known to differ. */
export function commonView(all: readonly MemberResponses[], wrong: readonly string[] = []): Common {
  const { strays, split } = findStrays(all)
  const seats = all.filter(({ member }) => !strays.includes(member))
  const statuses = statusesOf(seats)
  const teller =
    seats.find((seat) => seat.reads && seat.linearizable) ??
    seats.find((seat) => seat.linearizable) ??
    seats.find((seat) => seat.membership)
  const membership = split ? undefined : teller?.membership
  const clusterIds = grouped(statusesOf(all).map((status) => [status.member, status.clusterId]))
  const leaders = grouped(statuses.map((status) => [status.member, status.leader]))
  const lists = grouped(
    seats.flatMap((seat) => (seat.membership ? [[seat.member, listText(seat.membership.members)]] : [])),
  )
  const leaderNames = asText(leaders, '', (id) => nameOf(membership, id))
  const disagreements = [
    clusterIds.size > 1 && found('cluster-ids-differ', { answers: asText(clusterIds, 'cluster ') }),
    leaders.size > 1 && !split && found('leaders-differ', { answers: leaderNames }),
    lists.size > 1 && found('memberships-differ', { answers: asText(lists, '') }),
  ].filter((one) => one !== false)
  return {
    membership,
    clusterId: split ? '' : (statuses[0]?.clusterId ?? ''),
    leaderId: leaderOf(seats),
    committed: Math.max(0, ...statuses.map((status) => status.raftIndex)),
    alarms: alarmsOf(seats, membership, wrong),
    disagreements,
    strays,
    split,
  }
}

/** Finds the members whose hosts report a different cluster than expected. */
export function findStrays(seats: readonly MemberResponses[]): Pick<Common, 'strays' | 'split'> {
  const areSeveral = new Set(statusesOf(seats).map(({ clusterId }) => clusterId)).size > 1
  const claims = seats.flatMap(({ member, status, membership, reads }) => {
    if (!status) return []
    // Credentials are valid in only one cluster, so a failed read proves nothing: a cluster with a leader may still be
    // serving.
    const mayServe = reads || (areSeveral && status.leader !== '0')
    return { ...status, member, reads: mayServe, members: membership?.members }
  })
  const main = mainCluster(claims, seats.length)
  const strays = main ? claims.filter((claim) => !main.includes(claim)) : []
  return { strays: strays.map(({ member }) => member), split: main === undefined }
}

const statusesOf = (seats: readonly MemberResponses[]) =>
  seats.flatMap(({ status, member }) => (status ? [{ ...status, member }] : []))

/**
 * Returns the leader that all members report, or "0". While a quorum is serving, isolated members with no leader are
 * ignored.
 */
function leaderOf(seats: readonly MemberResponses[]): string {
  const serving = seats.some(({ reads }) => reads)
  const named = statusesOf(seats).map(({ leader }) => leader)
  const [first = '0', ...others] = new Set(named.filter((id) => id !== '0' || !serving))
  return others.length === 0 ? first : '0'
}

/** Groups [member, answer] pairs by answer. */
function grouped(answers: readonly (readonly string[])[]): ReadonlyMap<string, readonly string[]> {
  const byAnswer = new Map<string, string[]>()
  for (const [member = '', answer = ''] of answers)
    byAnswer.set(answer, [...(byAnswer.get(answer) ?? []), member])
  return byAnswer
}

/** Formats the answers: "etcd-1, etcd-2 report cluster 4a; etcd-3 reports cluster 5b". */
function asText(
  byAnswer: ReadonlyMap<string, readonly string[]>,
  prefix: string,
  text: (answer: string) => string = (answer) => answer,
): string {
  return [...byAnswer]
    .map(
      ([answer, members]) =>
        `${members.join(', ')} ${members.length > 1 ? 'report' : 'reports'} ${prefix}${text(answer)}`,
    )
    .join('; ')
}

function nameOf(membership: Membership | undefined, id: string): string {
  if (id === '0') return 'none'
  return membership?.members.find((member) => member.id === id)?.name || `the member with ID ${id}`
}

export function listText(members: readonly EtcdMember[]): string {
  return members
    .map(
      (member) =>
        `${member.name || '(not started)'}=${member.peerUrls.join('+')}${member.isLearner ? ' (learner)' : ''}`,
    )
    .toSorted()
    .join(' ')
}

/**
 * Collects the alarms. etcd 3.4 and 3.5 raise CORRUPT with member ID 0, because the leader cannot tell whose data is
 * wrong. That alarm is attributed to the members whose keys differ. Source: etcd-io/etcd#14849.
 */
function alarmsOf(
  seats: readonly MemberResponses[],
  membership: Membership | undefined,
  wrong: readonly string[],
) {
  const entries = membership?.members ?? []
  const blamed = entries.filter(({ name }) => wrong.includes(name))
  const all = seats
    .flatMap(({ status }) => status?.alarms ?? [])
    .flatMap((alarm) =>
      alarm.memberId === '0' && blamed.length > 0
        ? blamed.map(({ id }) => ({ ...alarm, memberId: id }))
        : alarm,
    )
  const distinct = new Map(all.map((alarm) => [`${alarm.kind} ${alarm.memberId}`, alarm]))
  return [...distinct.values()].map(({ kind, memberId }) => ({
    kind,
    memberId,
    member: entries.find(({ id }) => id === memberId)?.name ?? '',
    text: memberId === '0' ? kind : `${kind} on ${nameOf(membership, memberId)}`,
  }))
}
