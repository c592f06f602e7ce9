import { type ClusterHistory, lostCopies, memberKey, noHistory } from '../../backup/history/copy.ts'
import type { Repository } from '../../backup/snapshots/repository.ts'
import type { Backups } from '../../backup/snapshots/store.ts'
import { asidePrefix } from '../../access/host/names.ts'
import { clusterIdOf, type TimelineRecord } from '../../backup/snapshots/timeline.ts'
import { setAsideByRestore, setAsideMs } from '../../diagnosis/observe/moves.ts'
import type { Observation } from '../../diagnosis/observe/observation.ts'
import { mostCommon } from '../../diagnosis/rules/recovery.ts'
import { clusterOn, isUnmounted } from '../../diagnosis/rules/standing.ts'
import { compareByLog, type Examined, type HashEvidence, placedIn, sideOfCopy } from './compare-copies.ts'
import { type Copy, type DirectoryCopy, isInPlace, placeOf } from './copy.ts'

/** Determines which copies a recovery may propose. */

const isRecorded = ({ timelines }: Backups, clusterId = ''): boolean =>
  timelines.some(({ timeline }) => timeline.clusterId === clusterId)

/**
 * Returns the ID of the cluster to recover, or "" if no data shows it. Restored data counts once its restore is
 * recorded or it has had a leader. Data from before a restore stands for the restored cluster, unless it was backed up
 * or accepted since.
 */
export function identifyCluster({ hosts, quorum }: Observation, found: Backups): string {
  const ids = hosts
    .filter((one) => one.member !== '' && (one.walEnd?.term !== 1 || isRecorded(found, one.clusterId)))
    .map(clusterOn)
  const saved = ids.find((id) => found.backups.some(({ manifest }) => manifest.clusterId === id))
  const records = found.timelines.map(({ timeline }) => timeline).toSorted((a, b) => a.beganMs - b.beganMs)
  const lastUseMs = (id: string) =>
    Math.max(
      ...records.filter(({ clusterId }) => clusterId === id).map(({ beganMs }) => beganMs),
      ...found.backups.flatMap(({ manifest }) =>
        manifest.clusterId === id ? Date.parse(manifest.takenAt) : [],
      ),
    )
  return (quorum.lost === 'no' ? [] : records).reduce(
    (id, { replaces, clusterId, beganMs }) =>
      id !== '' && clusterIdOf(replaces) === id && beganMs > lastUseMs(id) ? clusterId : id,
    mostCommon(ids, saved),
  )
}

export interface Surroundings {
  readonly seen: Observation
  readonly found: Repository
  readonly clusterId: string
}

const lostIds = (history: ClusterHistory | undefined) => lostCopies(history).map(({ clusterId }) => clusterId)

/** A restore from data in place moves that data aside under the key of its run. */
const isSourceOf = ({ source, run }: TimelineRecord, { host, path, aside }: DirectoryCopy): boolean =>
  aside !== undefined &&
  (source === `${host}:${path}` || (source === host && path.includes(asidePrefix({ key: run }))))

/** Returns the standing of a data directory as far as the timelines determine it. */
export function standingInLineage(
  copy: DirectoryCopy,
  { seen, found, clusterId }: Surroundings,
): Copy['standing'] {
  const records = found.lineage.eras.flatMap(({ id }) => found.lineage.record(id) ?? [])
  const key = memberKey({ host: copy.host, memberId: copy.memberId ?? '' })
  const id = copy.clusterId ?? clusterId
  const restore = records.find(({ origin, replaces }) => origin === 'restore' && clusterIdOf(replaces) === id)
  if (records.some(({ givenUp }) => givenUp?.includes(key))) return 'given-up'
  if (id !== clusterId && restore)
    return isSourceOf(restore, copy) && found.lineage.history.has(restore.id) ? 'candidate' : 'given-up'
  if (!copy.aside) return 'candidate'
  if (restore && (setAsideMs(copy.path) ?? 0) <= restore.beganMs) return 'given-up'
  const isKnown = ['', id].includes(clusterId) || lostIds(seen.history).includes(id)
  return isKnown || setAsideByRestore(seen.hosts).some(({ path }) => path === copy.path)
    ? 'candidate'
    : 'unused'
}

/** A restored log has term 1 until the first election (`saveWALAndSnap` in etcdutl/snapshot/v3_snapshot.go). */
const hasNeverLed = ({ copy }: Examined): boolean => copy.kind === 'survivor' && copy.log?.term === 1

/** Narrows the candidates down with the evidence of their logs and of the diagnosis. */
export function standingAmong(
  one: Examined,
  all: readonly Examined[],
  { seen, found }: Surroundings,
): Copy['standing'] {
  const { copy } = one
  const { history = noHistory, etcd, quorum, hosts } = seen
  const placed = placedIn(history, copy)
  // A superseded member may be the better copy of a backup that counts as lost.
  const mayBeBetter =
    isInPlace(copy) && lostCopies(history).some((lost) => lost.kind === 'backup' && !lost.superseded)
  if (placed?.superseded && !mayBeBetter && quorum.lost === 'no' && !etcd.split) return 'unused'
  if (placed?.lost && copy.kind === 'backup') return 'candidate'
  if (copy.standing !== 'candidate') return copy.standing
  if (quorum.lost === 'no' && !etcd.split) {
    const side = sideOfCopy(one, all, history)
    // A member may have gone on from a restore of the lost data, while the others went back to before it.
    const isOfLoss = lostIds(history).some(
      (id) => id === (copy.clusterId ?? id) || (isInPlace(copy) && one.ancestry?.has(id)),
    )
    if (side === 'served' || (side === 'either' && (copy.kind === 'backup' || !isOfLoss))) return 'served'
    return isOfLoss && !hasNeverLed(one) && (copy.kind !== 'backup' || side === 'apart')
      ? 'candidate'
      : 'unused'
  }
  if (hasNeverLed(one) && !isRecorded(found, copy.clusterId)) return 'unfinished'
  if (copy.kind === 'backup') return 'candidate'
  // Mounting the disk hides the data that etcd wrote without it.
  if (!copy.aside)
    return hosts.some((host) => host.host === copy.host && isUnmounted(host)) ? 'unused' : 'candidate'
  const inUse = all.filter(
    (other) => isInPlace(other.copy) && other.copy.standing === 'candidate' && !hasNeverLed(other),
  )
  const isInterrupted = setAsideByRestore(hosts).some(
    ({ host, path }) => host === copy.host && path === copy.path,
  )
  // Otherwise the cluster has gone on without it, as after the removal of its member.
  const isAhead = inUse.every(
    (other) => compareByLog(one, other) === 'contains' && compareByLog(other, one) === 'lacks',
  )
  // A person may have moved the only good data aside. A run does that only after an approval.
  const isRival =
    setAsideMs(copy.path) === undefined &&
    inUse.every((other) => compareByLog(one, other) === 'lacks' && compareByLog(other, one) === 'lacks')
  return isInterrupted || isAhead || isRival || placed ? 'candidate' : 'unused'
}

/** A member that follows the wrong leader keeps its own keys, so it can still have the writes of a lost backup. */
export function standingByHash(
  copy: Copy,
  all: readonly Copy[],
  hashes: readonly HashEvidence[],
): Copy['standing'] {
  const isLost = (place: string) => all.some((one) => one.standing === 'candidate' && placeOf(one) === place)
  const hasLost = hashes.some(
    ({ places: [own, other], isSame }) => isSame && own === placeOf(copy) && isLost(other),
  )
  return copy.standing === 'served' && hasLost ? 'candidate' : copy.standing
}
