import type { EtcdMember, Membership } from '../../access/client/answers.ts'
import { mainCluster } from '../../access/client/main-cluster.ts'
import { type RuleFinding, found } from '../../findings/explain.ts'
import type { MemberResponses } from '../../access/client/sweep.ts'
import { they } from '../../findings/finding.ts'

/** The state that the members agree on, and the points on which they disagree. */
export type Common = Readonly<ReturnType<typeof commonView>>

/** Compares the responses of all members. `wrong` lists the members whose keys are known to differ. */
export function commonView(all: readonly MemberResponses[], wrong: readonly string[] = []) {
  const { strays, split } = findStrays(all)
  const seats = all.filter(({ member }) => !strays.includes(member))
  const statuses = statusesOf(seats)
  const teller =
    seats.find((seat) => seat.reads && seat.linearizable) ??
    seats.find((seat) => seat.linearizable) ??
    seats.find((seat) => seat.membership)
  const membership = split ? undefined : teller?.membership
  const disagreements = [
    disagreement('cluster-ids-differ', all, ({ status }) => status && `cluster ${status.clusterId}`),
    split ? [] : disagreement('leaders-differ', seats, leaderSeen, (id) => nameOf(membership, id)),
    disagreement('memberships-differ', seats, (seat) => seat.membership && listText(seat.membership.members)),
  ].flat()
  return {
    membership,
    clusterId: split ? '' : (statuses[0]?.clusterId ?? ''),
    leaderId: leaderOf(seats),
    committed: Math.max(0, ...statuses.map((status) => status.raftIndex)),
    alarms: alarmsOf(seats, membership, wrong),
    disagreements,
    /** Members whose hosts report a different cluster. Their responses are otherwise ignored. */
    strays,
    /** True if several clusters responded and the correct one could not be determined. */
    split,
  }
}

/** Finds the members whose hosts report a different cluster than expected. */
export function findStrays(seats: readonly MemberResponses[]) {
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

const statusesOf = (seats: readonly MemberResponses[]) => seats.flatMap(({ status }) => status ?? [])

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

const leaderSeen = ({ status }: MemberResponses) => status?.leader

/** Returns a finding if the answers differ: "etcd-1, etcd-2 report cluster 4a; etcd-3 reports cluster 5b". */
function disagreement(
  code: 'cluster-ids-differ' | 'leaders-differ' | 'memberships-differ',
  seats: readonly MemberResponses[],
  answerOf: (seat: MemberResponses) => string | undefined,
  text = (answer: string) => answer,
): readonly RuleFinding[] {
  const groups = [...new Set(seats.flatMap((seat) => answerOf(seat) ?? []))].map((answer) => {
    const members = seats.filter((seat) => answerOf(seat) === answer).map(({ member }) => member)
    return `${they(members, 'reports', 'report')} ${text(answer)}`
  })
  return groups.length > 1 ? [found(code, { answers: groups.join('; ') })] : []
}

function nameOf(membership: Membership | undefined, id: string): string {
  if (id === '0') return 'none'
  return membership?.members.find((member) => member.id === id)?.name || `the member with ID ${id}`
}

export function listText(members: readonly EtcdMember[]): string {
  const textOf = ({ name, peerUrls, isLearner }: EtcdMember) =>
    `${name || '(not started)'}=${peerUrls.join('+')}${isLearner ? ' (learner)' : ''}`
  return members.map(textOf).toSorted().join(' ')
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
  const all = statusesOf(seats)
    .flatMap(({ alarms }) => alarms)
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
