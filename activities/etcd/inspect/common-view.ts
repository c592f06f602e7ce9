import type { Alarm, EtcdMember, Membership } from '../client/answers.ts'
import { mainCluster } from '../client/main-cluster.ts'
import type { SeatFacts } from '../client/sweep.ts'

/** The members' common answers, and the answers in which they disagree. */
export interface Common {
  readonly membership: Membership | undefined
  readonly clusterId: string
  readonly leaderId: string
  readonly committed: number
  readonly alarms: readonly (Alarm & { readonly text: string })[]
  readonly disagreements: readonly string[]
  /** The members on whose hosts another cluster answers. Their answers count for nothing else. */
  readonly strays: readonly string[]
  /** Several clusters answer, and it is unknown which of them is the right one. */
  readonly split: boolean
}

/** Compares the answers of all members. Pure. */
export function commonView(all: readonly SeatFacts[]): Common {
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
  const disagreements = [
    clusterIds.size > 1 && `Members belong to different clusters: ${asText(clusterIds, 'cluster ')}.`,
    leaders.size > 1 &&
      !split &&
      `Members name different leaders: ${asText(leaders, '', (id) => nameOf(membership, id))}.`,
    lists.size > 1 && `Members see different memberships: ${asText(lists, '')}.`,
  ].filter((text) => typeof text === 'string')
  return {
    membership,
    clusterId: split ? '' : (statuses[0]?.clusterId ?? ''),
    leaderId: leaderOf(seats),
    committed: Math.max(0, ...statuses.map((status) => status.raftIndex)),
    alarms: alarmsOf(seats, membership),
    disagreements,
    strays,
    split,
  }
}

/** Returns the members on whose hosts another cluster answers than the one that the hosts stand for. Pure. */
export function findStrays(seats: readonly SeatFacts[]): Pick<Common, 'strays' | 'split'> {
  const areSeveral = new Set(statusesOf(seats).map(({ clusterId }) => clusterId)).size > 1
  const claims = seats.flatMap(({ member, status, membership, reads }) => {
    if (!status) return []
    // A login holds in one cluster only, so a failed read does not show that another one with a leader does not serve.
    const mayServe = reads || (areSeveral && status.leader !== '0')
    return { ...status, member, reads: mayServe, members: membership?.members }
  })
  const main = mainCluster(claims, seats.length)
  const strays = main ? claims.filter((claim) => !main.includes(claim)) : []
  return { strays: strays.map(({ member }) => member), split: main === undefined }
}

const statusesOf = (seats: readonly SeatFacts[]) =>
  seats.flatMap(({ status, member }) => (status ? [{ ...status, member }] : []))

/** Returns the leader that all name, or "0". A member that is cut off and names none does not outvote a serving quorum. */
function leaderOf(seats: readonly SeatFacts[]): string {
  const serving = seats.some(({ reads }) => reads)
  const named = statusesOf(seats).map(({ leader }) => leader)
  const [first = '0', ...others] = new Set(named.filter((id) => id !== '0' || !serving))
  return others.length === 0 ? first : '0'
}

/** Groups pairs of member and answer. Returns the members by answer. */
function grouped(answers: readonly (readonly string[])[]): ReadonlyMap<string, readonly string[]> {
  const byAnswer = new Map<string, string[]>()
  for (const [member = '', answer = ''] of answers)
    byAnswer.set(answer, [...(byAnswer.get(answer) ?? []), member])
  return byAnswer
}

/** Formats the answers: "etcd-1, etcd-2 say cluster 4a; etcd-3 says cluster 5b". */
function asText(
  byAnswer: ReadonlyMap<string, readonly string[]>,
  prefix: string,
  text: (answer: string) => string = (answer) => answer,
): string {
  return [...byAnswer]
    .map(
      ([answer, members]) =>
        `${members.join(', ')} ${members.length > 1 ? 'say' : 'says'} ${prefix}${text(answer)}`,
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

function alarmsOf(seats: readonly SeatFacts[], membership: Membership | undefined) {
  const all = seats.flatMap(({ status }) => status?.alarms ?? [])
  const distinct = new Map(all.map((alarm) => [`${alarm.kind} ${alarm.memberId}`, alarm]))
  return [...distinct.values()].map((alarm) => ({
    ...alarm,
    text: `${alarm.kind} on ${nameOf(membership, alarm.memberId)}`,
  }))
}
