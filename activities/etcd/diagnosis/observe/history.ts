import { messageOf } from '../../../../dsl/util/text.ts'
import { attempt } from '../../../common/failure.ts'
import type { Backups } from '../../backup/snapshots/store.ts'
import {
  compareLogs,
  hasAllRevisions,
  latestKeys,
  removesMember,
  committedTo,
} from '../../backup/history/compare-logs.ts'
import {
  type ClusterHistory,
  copyOf,
  noHistory,
  type PlacedCopy,
  lostCopies,
} from '../../backup/history/copy.ts'
import { expectedBackups, lineageIn } from '../../backup/history/expected.ts'
import { lostObservation, readLastObservation } from '../../backup/history/last-observation.ts'
import { findLostBackups, lostAmong } from '../../backup/history/lost-backups.ts'
import {
  type HostData,
  isGivenUp,
  placeMember,
  withLogEvidence,
  withRevision,
} from '../../backup/history/member-data.ts'
import { exceeds, type HistoryPoint } from '../../backup/history/place.ts'
import { servingHost, servingHosts } from '../../backup/history/served.ts'
import { type ClusterScope, type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { readWalSegment, type WalSegment } from '../../access/host/wal-end.ts'
import type { Observation, ObservedHost } from './observation.ts'
import { describedAs } from '../locate/described-as.ts'
import { findMovedAside } from '../../backup/history/moved-aside.ts'

/** The most lost backups that are reported. */
const mostBackups = 10

/**
 * Places the members' data, the backups and the last observation in the history of the served data. Never throws on
 * member or host errors.
 */
export async function withHistory(
  listed: ClusterScope,
  seen: Observation,
  found: Backups,
  hash: boolean,
): Promise<Observation> {
  const scope = describedAs(listed, seen.outdated?.cluster)
  const unknown: string[] = []
  const [leading] = byRevision(seen.hosts.filter(({ status }) => status && status.leader !== '0'))
  const serving = seen.etcd.split
    ? leading && etcdHost({ cluster: scope.cluster, host: leading.host }, scope.context)
    : servingHost(scope, seen.etcd)
  const read = await attempt(async () => {
    if (serving) return whileServing(serving, seen, { found, hash, unknown })
    return seen.quorum.lost === 'no' ? noHistory : withoutQuorum(scope, seen, found)
  })
  if ('why' in read) unknown.push(`Could not check whether the cluster has lost writes: ${read.why}`)
  const hosts = seen.quorum.lost === 'no' ? seen.hosts : markUnstartable(seen.hosts)
  const history = 'value' in read ? await withMovedAside(scope, hosts, read.value, unknown) : noHistory
  return { ...seen, hosts, history, historyUnknown: unknown, unknown: [...seen.unknown, ...unknown] }
}

/** After a loss, adds the directories that someone moved aside. `unknown` receives the checks that failed. */
async function withMovedAside(
  scope: ClusterScope,
  hosts: readonly ObservedHost[],
  history: ClusterHistory,
  unknown: string[],
): Promise<ClusterHistory> {
  const serving = hosts.find(({ host }) => host === history.served.host)
  if (!serving || lostCopies(history).length === 0) return history
  const [log, copies] = [await readLog(scope, serving), [...history.copies]]
  for (const { host } of hosts.filter(({ reachable }) => reachable)) {
    const found = await attempt(() =>
      findMovedAside(etcdHost({ cluster: scope.cluster, host }, scope.context), history, log),
    )
    if ('why' in found)
      unknown.push(`Could not check for directories that were moved aside on ${host}: ${found.why}`)
    else {
      copies.push(...found.value.copies)
      unknown.push(...found.value.unknown)
    }
  }
  return { ...history, copies }
}

/**
 * Marks the members that must not be started. One that a peer has removed would exit as soon as it reaches that peer,
 * and one whose data is on two hosts could vote twice.
 */
const markUnstartable = (hosts: readonly ObservedHost[]): readonly ObservedHost[] =>
  hosts.map((one) => {
    const peers = hosts.filter(({ member, clusterId }) => member !== '' && clusterId === one.clusterId)
    const isRemoved = peers.some(({ segment }) => segment && removesMember(segment, one.memberId))
    const isCopied =
      one.memberId !== '' && peers.filter(({ memberId }) => memberId === one.memberId).length > 1
    return { ...one, ...(isRemoved && { removed: true }), ...(isCopied && { duplicated: true }) }
  })

function dataOn({ host, path, wal, status, database, memberId, clusterId }: ObservedHost): HostData {
  const ids = { memberId: status?.memberId ?? memberId, clusterId: status?.clusterId ?? clusterId }
  const position = { revision: (status ?? database)?.revision, commit: status?.raftIndex }
  return { host, path, wal: memberId === '' ? '' : wal, ...ids, ...position }
}

const byRevision = (hosts: readonly ObservedHost[]): readonly ObservedHost[] =>
  hosts
    .filter((one) => one.member !== '' && dataOn(one).clusterId !== '')
    .toSorted(
      (a, b) =>
        (dataOn(b).revision ?? -1) - (dataOn(a).revision ?? -1) ||
        (b.walEnd?.commit ?? 0) - (a.walEnd?.commit ?? 0),
    )

interface Sources {
  readonly found: Backups
  readonly hash: boolean
  /** Receives the checks that failed. */
  readonly unknown: string[]
}

/** Reads the data that the served data may not continue: all that does not belong to a healthy member. */
async function readSuspects(serving: EtcdHost, { hosts, etcd }: Pick<Observation, 'hosts' | 'etcd'>) {
  // A member that was added or moved by hand can be the only one that still has the cluster's writes.
  const spares = hosts.filter(
    (one) => one.member === '' && !one.leftOut && one.clusterId === etcd.clusterId && one.memberId !== '',
  )
  const suspects: HostData[] = []
  // One at a time, because each comparison holds two segments in memory.
  for (const one of [...byRevision(hosts), ...spares])
    if (one.host !== serving.name && !etcd.byName[one.member]?.healthy)
      suspects.push(await withLogEvidence(etcd.split ? [serving] : servingHosts(serving, etcd), dataOn(one)))
  for (const one of hosts.filter(
    ({ data, memberId, open }) => data === 'there' && memberId === '' && open === 'no',
  )) {
    const ids = { clusterId: etcd.clusterId, memberId: etcd.byName[one.member]?.id ?? '' }
    const target = etcdHost({ cluster: serving.cluster, host: one.host }, serving.context)
    if (ids.memberId === '' || one.walElsewhere !== '') continue
    const data = await withRevision(target, { ...dataOn(one), ...ids })
    // An etcd that fails to join leaves an empty database behind.
    if (data.unread ?? data.revision) suspects.push(data)
  }
  return suspects
}

/** True if the one cluster that is serving has fewer than half of the inventory's members. */
const isMinority = ({ split, members, voters }: Observation['etcd']): boolean =>
  !split && members.filter(({ id }) => id === '').length > voters

/** Beside a minority that started empty, such data is the cluster's own, even if no backup or inspection saw it. */
const isLargerCluster = ({ clusterId, revision, log }: HostData, served: HistoryPoint): boolean =>
  clusterId !== served.clusterId && exceeds(revision ?? log?.writes, served.revision)

async function whileServing(
  serving: EtcdHost,
  { hosts, etcd, at }: Observation,
  { found, hash, unknown }: Sources,
): Promise<ClusterHistory> {
  const last = await readLastObservation(serving).catch((error: unknown) => {
    unknown.push(`Could not read the last inspection from the audit log: ${messageOf(error)}`)
    return undefined
  })
  const suspects = await readSuspects(serving, { hosts, etcd })
  for (const { host, unread } of suspects)
    if (unread) unknown.push(`Could not compare the data on ${host} with the served data: ${unread}`)
  const { served, lost, ...backups } = await findLostBackups(serving, found, () => hash)
  unknown.push(...backups.unknown)
  const { id: timeline = '', fromMs = 0 } = lineageIn(found, served.clusterId).eras[0] ?? {}
  const records = [
    ...lost.slice(0, mostBackups),
    ...lostObservation(last, served, fromMs, etcd.split ? [] : suspects),
  ]
  const own = hosts.find(({ host }) => host === serving.name)
  const larger = isMinority(etcd) ? suspects.filter((data) => isLargerCluster(data, served)) : []
  const mayBeLost =
    records.length + larger.length > 0 || suspects.some((data) => placeMember(data, served, []).lost)
  const log = own && (etcd.split || mayBeLost) ? await readLog(serving, own) : undefined
  const isNew = log !== undefined && hasAllRevisions(log, served.revision, 0)
  const members = suspects.map((data): PlacedCopy => {
    const copy = placeMember(data, served, records, isNew && larger.includes(data))
    const isExplained = isGivenUp(found, served, data) || (etcd.split && records.length === 0)
    return isExplained ? { ...copy, lost: false } : copy
  })
  const copies = [...members, ...records]
  const partsAt = suspects.find((one) => one.log?.mayHaveWrites)?.log?.partsAt ?? 0
  const keys = latestKeys(log?.entries.filter(({ index }) => index >= partsAt) ?? [])
  const where = { host: serving.name, path: own?.path ?? serving.layout.dataDir }
  // The original cluster, or an old image of it, can have its whole log too. Lost data with another ID may then be a
  // restore of it, which a timeline, a backup of the served ID or a lower revision suggests.
  const wasBackedUp = found.backups.some(({ manifest }) => manifest.clusterId === served.clusterId)
  const isUnrelated = ({ clusterId, revision, writes }: PlacedCopy): boolean =>
    clusterId === served.clusterId
      ? partsAt > 0
      : !wasBackedUp &&
        Math.max(revision, writes) > served.revision &&
        lineageIn(found, clusterId).eras.every((era) => era.clusterId !== served.clusterId)
  const isApart = copies.every((one) => !one.lost || isUnrelated(one))
  const startedEmpty =
    log && copies.some((one) => one.lost) && isApart && hasAllRevisions(log, served.revision, partsAt)
  return {
    timeline,
    copies,
    ...(startedEmpty && { startedEmpty }),
    served: copyOf(served, { ...where, kind: 'member', at, keys, place: 'same' }),
  }
}

/** Compares everything with the most advanced data of the cluster that most members belong to. */
async function withoutQuorum(
  scope: ClusterScope,
  seen: Observation,
  found: Backups,
): Promise<ClusterHistory> {
  const all = byRevision(seen.hosts.filter(({ damage, unmounted }) => damage === '' && !unmounted))
  const peersOf = (one: ObservedHost) =>
    all.filter((other) => dataOn(other).clusterId === dataOn(one).clusterId)
  const [best, ...rest] = all.toSorted((a, b) => peersOf(b).length - peersOf(a).length)
  if (!best) return noHistory
  const served = dataOn(best)
  // A start would connect the members to one that runs on a spare, whose log may be of another history.
  const onSpares = seen.hosts.filter(
    (one) =>
      one.member === '' && !one.leftOut && one.service === 'running' && one.clusterId === served.clusterId,
  )
  const others = [...rest, ...onSpares]
  const peers = peersOf(best)
  // A survivor may simply lag behind a backup, and so may a database that etcd did not flush when it exited.
  const isComplete =
    peers.length >= seen.etcd.quorum &&
    best.lastStart.cause === 'stopped' &&
    peers.every(({ walEnd }) => walEnd && walEnd.index <= (best.walEnd?.commit ?? 0))
  // A reinstalled host has lost its timelines along with its configuration.
  const ranHere = (clusterId: string) =>
    all.every(({ unconfigured }) => unconfigured) ||
    found.timelines.some(
      ({ host, timeline }) => timeline.clusterId === clusterId && all.some((one) => one.host === host),
    )
  const expected = expectedBackups(found, served, ranHere).filter(
    ({ clusterId, wasUndone }) => isComplete || wasUndone || clusterId !== served.clusterId,
  )
  const lost = lostAmong(expected, served).filter(({ overtaken }) => !overtaken)
  const reference = others.length + lost.length > 0 ? await readLog(scope, best) : undefined
  const members: PlacedCopy[] = []
  for (const host of others) {
    const own = reference && (await readLog(scope, host))
    const log = own && reference && compareLogs(own, reference)
    // The logs of one history can have any length. Only different entries show that there are two.
    const data = { ...dataOn(host), ...(log?.conflicts && { log }) }
    const copy = placeMember(data, served, lost)
    // A member that has never had a leader has accepted no writes.
    members.push(
      (host.walEnd ?? own?.end)?.term === 1 || isGivenUp(found, served, data)
        ? { ...copy, lost: false }
        : copy,
    )
  }
  const copies = [...members, ...lost.slice(0, mostBackups)]
  const keys = copies.some((one) => one.lost) ? latestKeys(reference?.entries ?? []) : []
  return {
    copies,
    timeline: lineageIn(found, served.clusterId).eras[0]?.id ?? '',
    served: copyOf(served, { kind: 'member', host: best.host, path: best.path, keys, place: 'same' }),
  }
}

async function readLog({ context }: ClusterScope, seen: ObservedHost): Promise<WalSegment | undefined> {
  if (seen.segment || seen.wal === '') return seen.segment
  const read = await attempt(() => readWalSegment(context.host(seen.host), seen.wal, context.signal))
  return 'value' in read ? committedTo(read.value, seen.status?.raftIndex) : undefined
}
