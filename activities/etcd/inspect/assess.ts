import { clientUrl, type Cluster, peerUrl } from '../../../dsl/inventory/inventory.ts'
import { type Answer, unknown } from '../../common/answer.ts'
import type { AlarmKind, EtcdMember, Membership } from '../client/answers.ts'
import { type Common, commonView, listText } from './common-view.ts'
import { type Inspection, type MemberView, unknownLag } from './inspection.ts'
import { hostOfPeer, isClientUrlOf, nameOrId } from '../client/membership.ts'
import { seatsOf, type SeatFacts, type Seating } from '../client/sweep.ts'
import { minorSkew, newest, oldest } from '../client/versions.ts'
import { isRejection, quorumLivesAmong, quorumOf, servesAt } from './serving.ts'

export { quorumOf }

interface Seen {
  readonly cluster: Cluster
  readonly at: Seating
  readonly seats: readonly SeatFacts[]
  /** The lag, in log entries, from which on a member counts as unhealthy. */
  readonly maxLag: number
  /** Alarms that do not make a member unhealthy. They are listed nevertheless. */
  readonly tolerate?: readonly AlarmKind[]
}

/** Summarises the members' answers. `withData` adds the hashes of their keys. Pure. */
export function assess(seen: Seen): Inspection {
  const common = commonView(seen.seats)
  const members = memberNames(seen, common).map((name) => viewOf(name, seen, common))
  const voters = common.membership
    ? common.membership.members.filter((member) => !member.isLearner).length
    : members.length
  return {
    ...summaryOf(members, voters),
    ...(common.split && quorumFields(unknown(`${common.disagreements.join(' ')} ${whichIsRight}`))),
    clusterId: common.clusterId,
    healthy: members.every((member) => member.healthy) && common.disagreements.length === 0,
    agree: false,
    comparable: false,
    differing: [],
    hash: '',
    hashedRevision: 0,
    alarms: common.alarms.map((alarm) => alarm.text),
    problems: [
      ...clusterProblems(seen, common),
      ...members.flatMap((member) => memberProblems(member, seen)),
    ],
    members,
    byName: Object.fromEntries(members.map((member) => [member.name, member])),
  }
}

const whichIsRight = 'Find out which cluster has the right data, and stop etcd on the hosts of the other.'

const quorumFields = (lives: Answer) => ({
  quorumLives: lives.is,
  quorumWhy: lives.is === 'yes' ? '' : lives.why,
})

/** Returns true if several clusters answer, and it is unknown which is the right one. */
export const isSplit = ({ quorumWhy }: Pick<Inspection, 'quorumWhy'>): boolean =>
  quorumWhy.endsWith(whichIsRight)

/** Returns the members in the membership, or those of the inventory if the membership is unknown. */
export function listedMembers({
  members,
}: {
  readonly members: readonly MemberView[]
}): readonly MemberView[] {
  const listed = members.filter(({ id }) => id !== '')
  return listed.length > 0 ? listed : members
}

/** Returns what follows from the members alone. */
export function summaryOf(members: readonly MemberView[], voters: number) {
  const reachable = members.filter((member) => member.reachable && !member.stray)
  const versions = reachable.map((member) => member.version)
  const quorum = quorumOf(voters)
  const voting = listedMembers({ members }).filter(({ isLearner }) => !isLearner)
  const largest = (of: (member: MemberView) => number): number => Math.max(0, ...reachable.map(of))
  return {
    voters,
    quorum,
    ...quorumFields(quorumLivesAmong(voting)),
    strays: members.filter(({ stray }) => stray).map(({ name }) => name),
    margin: members.filter((member) => member.healthy).length - quorum,
    leader: members.find((member) => member.isLeader)?.name ?? '',
    revision: largest((member) => member.revision),
    version: oldest(versions),
    newestVersion: newest(versions),
    clusterVersion: shared(reachable.map((member) => member.clusterVersion)),
    storageVersion: shared(reachable.map((member) => member.storageVersion)),
    downgradeTo: reachable.map((member) => member.downgradeTo).find((version) => version !== '') ?? '',
    skew: minorSkew(versions),
    learners: members.filter((member) => member.isLearner).length,
    maxLag: largest((member) => member.lag),
    raftTerm: largest((member) => member.raftTerm),
    dbSizeBytes: largest((member) => member.dbSizeBytes),
    dbSizeInUseBytes: largest((member) => member.dbSizeInUseBytes),
  }
}

/** Returns the common value, or "" if the values differ. */
function shared(texts: readonly string[]): string {
  return new Set(texts).size === 1 ? (texts[0] ?? '') : ''
}

function memberNames({ cluster }: Seen, { membership }: Common): readonly string[] {
  const known = Object.keys(cluster.members)
  const entries = membership?.members ?? []
  const others = entries.filter((entry) => !known.includes(entry.name)).map(nameOrId)
  return [...known, ...others].toSorted()
}

function viewOf(name: string, seen: Seen, common: Common): MemberView {
  const seat = seen.seats.find((candidate) => candidate.member === name)
  const entry = entryOf(name, common.membership)
  const status = seat?.status
  const stray = common.strays.includes(name)
  const judged = { name, seat, entry, common, maxLag: seen.maxLag, tolerate: seen.tolerate ?? [] }
  // Messages insert `why` into lists and sentences, so it has no full stop.
  const why = whyNotHealthy(judged).replace(/\.$/, '')
  return {
    name,
    id: entry?.id ?? '',
    host: seat?.host ?? '',
    peerHost: (entry && hostOfPeer(seen.cluster, entry)) ?? '',
    reachable: status !== undefined,
    serves: servesOf(judged),
    stray,
    healthy: why === '',
    why,
    isLeader: entry !== undefined && entry.id === common.leaderId,
    isLearner: entry?.isLearner ?? false,
    version: status?.version ?? '',
    clusterVersion: seat?.clusterVersion ?? '',
    storageVersion: status?.storageVersion ?? '',
    downgradeTo: status?.downgradeTo ?? '',
    peerUrls: [...(entry?.peerUrls ?? [])],
    clientUrls: [...(entry?.clientUrls ?? [])],
    raftIndex: status?.raftIndex ?? 0,
    appliedIndex: status?.appliedIndex ?? 0,
    lag:
      status && !stray && !common.split
        ? common.committed - Math.min(status.appliedIndex, common.committed)
        : unknownLag,
    raftTerm: status?.raftTerm ?? 0,
    revision: status?.revision ?? 0,
    dbSizeBytes: status?.dbSizeBytes ?? 0,
    dbSizeInUseBytes: status?.dbInUseBytes ?? 0,
    quotaBytes: status?.dbQuotaBytes ?? 0,
    hash: '',
  }
}

function entryOf(name: string, membership: Membership | undefined): EtcdMember | undefined {
  return membership?.members.find((member) => nameOrId(member) === name)
}

interface Judged {
  readonly name: string
  readonly seat: SeatFacts | undefined
  readonly entry: EtcdMember | undefined
  readonly common: Common
  readonly maxLag: number
  readonly tolerate: readonly AlarmKind[]
}

function servesOf({ name, seat, entry, common }: Judged): Answer['is'] {
  if (!seat) return entry?.isLearner ? 'no' : 'unknown'
  if (common.strays.includes(name)) return 'no'
  if (common.split || !common.membership) return servesAt(seat)
  if (!entry) return seat.status ? 'no' : servesAt(seat)
  // If another member answers there, nobody has asked this one.
  return seat.status && seat.status.memberId !== entry.id ? 'unknown' : servesAt(seat)
}

function whyNoAnswer({ member, failure }: SeatFacts): string {
  const what = isRejection(failure) ? 'rejects the request' : 'does not answer'
  return `${member} ${what}: ${failure?.message ?? 'no status'}`
}

function whyStray({ member, host, status, membership }: SeatFacts, { clusterId }: Common): string {
  const size = membership?.members.length
  const other = size === 1 ? 'a cluster of its own' : 'a member of another cluster'
  const ids = status?.clusterId === clusterId ? 'with the same ID' : `${status?.clusterId}, not ${clusterId}`
  return `${member} has strayed: etcd on ${host} runs as ${other} (${ids}), and its clients see other data. Replace it (etcd-replace-member)`
}

function whyNotHealthy({ name, seat, entry, common, maxLag, tolerate }: Judged): string {
  if (!seat) return `${name} is a member of the cluster, but not in the inventory`
  const { status } = seat
  if (!status) return whyNoAnswer(seat)
  if (common.strays.includes(name)) return whyStray(seat, common)
  if (common.split)
    return `${name} on ${seat.host} is in one of several clusters (${status.clusterId}, at revision ${status.revision})`
  if (!common.membership) return status.leader === '0' ? `${name} sees no leader` : whyNoAnswer(seat)
  if (!entry) return `${name} runs on ${seat.host}, but is not a member of the cluster`
  if (status.memberId !== entry.id) {
    const other = common.membership?.members.find(({ id }) => id === status.memberId)?.name ?? ''
    const answering = `Member ${status.memberId}${other === '' ? '' : ` (${other})`}`
    return `${answering} answers on ${seat.host} (${seat.url}), where ${name} (${entry.id}) is expected. If etcd there runs with the wrong data, stop it and set that data directory aside`
  }
  if (status.leader === '0') return `${name} sees no leader`
  if (status.leader !== common.leaderId) return `${name} and others name different leaders`
  if (status.clusterId !== common.clusterId) return `${name} and others belong to different clusters`
  if (entry.isLearner || status.isLearner) return `${name} is a learner: it does not vote yet`
  if (status.errors.length > 0) return `${name} reports: ${status.errors.join('; ')}`
  const alarm = common.alarms.find(
    (raised) => raised.memberId === entry.id && !tolerate.includes(raised.kind),
  )
  if (alarm) return `An alarm is raised: ${alarm.text}`
  if (!seat.reads) return `${name} cannot read through the quorum: ${seat.failure?.message ?? 'no answer'}`
  const lag = common.committed - status.appliedIndex
  return lag > maxLag ? `${name} lags ${lag} entries behind, more than ${maxLag}` : ''
}

function clusterProblems({ cluster, at, tolerate = [] }: Seen, common: Common): string[] {
  const names = Object.keys(seatsOf(cluster, at))
  const entries = common.membership?.members ?? []
  const missing = common.membership ? names.filter((name) => !entryOf(name, common.membership)) : []
  const foreign = common.alarms.filter(
    ({ memberId, kind }) => !tolerate.includes(kind) && !entries.some(({ id }) => id === memberId),
  )
  return [
    ...(common.membership || common.split ? [] : [`No member of ${cluster.name} returned the membership.`]),
    ...common.disagreements,
    ...missing.map(
      (name) =>
        `${name} is in the inventory, but not a member of the cluster. The members are ${listText(entries)}.`,
    ),
    ...foreign.map((alarm) => `An alarm of a removed member is still raised: ${alarm.text}. Disarm it.`),
  ]
}

function memberProblems(view: MemberView, { cluster }: Seen): string[] {
  const { name, host, peerHost, peerUrls, clientUrls } = view
  const layout = cluster.etcd[host]
  const unhealthy = view.healthy ? [] : [`${view.why}.`]
  if (!layout || view.id === '') return unhealthy
  const differs = (kind: string, urls: readonly string[], where: string, expected: string) =>
    `${name} has the ${kind} URL ${urls.join(', ') || '(none)'}${where}, but the inventory expects ${expected} on ${host}.`
  const elsewhere = peerUrls
    .map((url) => hostOfPeer(cluster, { peerUrls: [url] }))
    .find((other) => other !== undefined && other !== host)
  const where = elsewhere === undefined ? '' : ` of ${elsewhere}`
  // A member publishes its client URLs at its start, so a stopped one may have old ones.
  const published = !view.reachable || clientUrls.some((url) => isClientUrlOf(cluster, host, url))
  return [
    ...unhealthy,
    ...(peerHost === host && where === '' ? [] : [differs('peer', peerUrls, where, peerUrl(layout))]),
    ...(published ? [] : [differs('client', clientUrls, '', clientUrl(layout))]),
  ]
}
