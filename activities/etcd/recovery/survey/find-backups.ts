import { ActionError, attempt, RefusedError } from '../../../common/failure.ts'
import { withinTime } from '../../../common/within-time.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { findLatestPoint, type RestorePoint } from '../../backup/continuous/point.ts'
import { countReversals, lineageIn } from '../../backup/history/expected.ts'
import { stoppedLocation } from '../../backup/snapshots/destinations.ts'
import type { Repository } from '../../backup/snapshots/repository.ts'
import { type Backup, findBackups, knownDefect } from '../../backup/snapshots/store.ts'
import type { Lineage } from '../../backup/snapshots/timeline.ts'
import { type BackupView, byPreference, describeBackups } from '../../backup/snapshots/view.ts'
import { findSnapshot } from './named-snapshot.ts'
import type { Examined } from './compare-copies.ts'
import { type BackupCopy, backupCopy } from './copy.ts'

/** Finds the best backup of each history that the cluster has had. */

export type FoundBackup = Examined<BackupCopy>

export interface BackupSearch {
  /** The paths of the backups whose writes the cluster has lost. */
  readonly lost: readonly string[]
  readonly verify: number
  /** A larger backup is not read. */
  readonly mostBytes: number
  /** True if only the segments can show whether a restore point is better than the other copies. */
  readonly needsChanges: (point: RestorePoint) => boolean
}

const standings = { own: 'candidate', abandoned: 'given-up', other: 'foreign', unknown: 'foreign' } as const

function examined(name: string, lineage: Lineage, { host, path, manifest }: Backup): FoundBackup {
  const { clusterId, revision, keys, takenAt, leased, cluster, auth } = manifest
  const ownership = lineage.ownershipOf(manifest)
  const copy = backupCopy.parse({
    ...{ kind: 'backup', host, path, evidence: 'claimed', clusterId, revision, takenAt, leased, ownership },
    auth,
    standing: standings[ownership],
    timeline: lineage.timelineOf(manifest),
    ...(keys >= 0 && { keys }),
    ...(cluster !== name && ownership !== 'own' && { cluster }),
  })
  return { copy, manifest }
}

/** Groups the backups by history. The first group is the cluster's own, followed by all that are no rivals to it. */
function byHistory(found: Repository, lost: readonly string[], reversals: ReadonlyMap<Backup, number>) {
  const { lineage } = found
  const all = byPreference(found)
  const lostAt = all.flatMap(({ path, manifest }) => (lost.includes(path) ? manifest.takenAt : []))
  // A later backup that is not lost itself is of the history that took over, whatever its revision.
  const isSince = ({ manifest }: Backup) => lostAt.every((at) => manifest.takenAt > at)
  const keyOf = (one: Backup) => `${lineage.timelineOf(one.manifest)} ${reversals.get(one)} ${isSince(one)}`
  const isReversed = (one: Backup) =>
    Boolean(reversals.get(one)) && lineage.timelineOf(one.manifest) === lineage.eras[0]?.id
  const rivals = new Set(all.filter((one) => lost.includes(one.path) || isReversed(one)).map(keyOf))
  const own = all.filter((one) => !rivals.has(keyOf(one)))
  return [own, ...[...rivals].map((key) => all.filter((one) => keyOf(one) === key))]
}

export async function findBestBackups(scope: ClusterScope, found: Repository, search: BackupSearch) {
  const reversals = countReversals(found)
  const groups = await Promise.all(
    byHistory(found, search.lost, reversals).map((backups, at) => {
      const lineage = at === 0 ? found.lineage : lineageIn(found, backups[0]?.manifest.clusterId ?? '')
      return findBest(scope, { ...found, backups, lineage }, search, at > 0 || search.lost.length > 0)
    }),
  )
  const checked = groups.flatMap((one) => one.checked.backups)
  const isSame = (a: Pick<Backup, 'host' | 'path'>) => (b: Backup) => a.host === b.host && a.path === b.path
  const unlisted = [...new Set(groups.flatMap((one) => one.checked.silent))]
  return {
    copies: groups.flatMap(({ best }) => {
      const backup = best && found.backups.find(isSame(best.copy))
      return best && backup ? { ...best, reversals: reversals.get(backup) ?? 0 } : []
    }),
    rejected: groups.flatMap((one) => one.rejected),
    claimedRevision: groups[0]?.claimedRevision,
    /** The repository with the results of the checks. */
    checked: {
      ...found,
      backups: found.backups.map((one) => checked.find(isSame(one)) ?? one),
      silent: unlisted,
      unknown: [...new Set(groups.flatMap((one) => one.checked.unknown))],
    },
    unknown: groups.flatMap((one) => one.unknown),
  }
}

async function findBest(
  { context, cluster }: ClusterScope,
  group: Repository,
  search: BackupSearch,
  isInDoubt: boolean,
) {
  const { verify, mostBytes } = search
  const { found: checked, backups, newest } = await describeBackups(context, group, verify, { mostBytes })
  const rejected = rejectedBefore(newest, backups)
  const backup = group.backups.find(({ host, path }) => host === newest.host && path === newest.path)
  if (!backup) return { checked, rejected, unknown: [] }
  const find = (read: 'all' | 'end', signal = context.signal) =>
    findLatestPoint({ ...context, signal }, cluster, group, newest, { read })
  const claimed = await find('end')
  const limits = { ms: mostBytes === Infinity ? 60_000 : 3000, signal: context.signal }
  const late = () => new ActionError(`The continuous backup was not verified within ${limits.ms / 1000} s.`)
  const read =
    claimed && (isInDoubt || search.needsChanges(claimed))
      ? await attempt(() => withinTime(limits, (signal) => find('all', signal), late))
      : { value: claimed }
  const reached = 'value' in read ? read.value : claimed
  // A restore looks again for later changes if there are none, and would find the backups of the wrong history.
  const point = isInDoubt && !reached?.changesPath ? undefined : reached
  const { copy, manifest } = examined(cluster.name, group.lineage, backup)
  const evidence = newest.state === 'sound' ? 'read' : 'claimed'
  return {
    checked,
    rejected,
    best: { manifest, copy: atPoint({ ...copy, evidence }, point) },
    claimedRevision: claimed?.changesPath ? claimed.revision : undefined,
    unknown: 'why' in read ? [read.why] : [],
  }
}

/** Returns a backup together with the changes that lead to a restore point. */
export function atPoint(backup: BackupCopy, point: RestorePoint | undefined): BackupCopy {
  if (!point) return backup
  const { host, path, revision, takenAt, clusterId, timeline } = point
  const isSame = backup.path === path && backup.revision === revision
  return {
    ...backup,
    host,
    path,
    revision,
    takenAt,
    clusterId,
    timeline,
    point,
    keys: isSame ? backup.keys : undefined,
    auth: backup.path === path ? backup.auth : undefined,
  }
}

/** Explains why newer backups cannot be used. Omits those that were merely not chosen, such as one of the same revision. */
function rejectedBefore(newest: BackupView, backups: readonly BackupView[]): string[] {
  const whyRejected = ({ state, why, clusterId, ownership }: BackupView) => {
    if (state === 'broken') return why
    if (ownership === 'abandoned') return 'it was superseded by a restore'
    const isForeign = ownership === 'other' || ![clusterId, ''].includes(newest.clusterId)
    return isForeign && `it belongs to cluster ${clusterId}`
  }
  return backups
    .toSorted((a, b) => (a.takenAt < b.takenAt ? 1 : -1))
    .flatMap((backup) => {
      const { host, path, takenAt, revision } = backup
      const why = takenAt > newest.takenAt && path !== newest.path && whyRejected(backup)
      return why
        ? `${path} on ${host}, taken at ${takenAt} with revision ${revision}, cannot be used: ${why}.`
        : []
    })
    .slice(0, mostRejected)
}

const [mostRejected, mostOfStops] = [20, 5]

/** Lists the snapshots that forced stops have taken since the cluster's last restore. */
export async function findSnapshotsOfStops(
  { context, cluster }: ClusterScope,
  hosts: readonly string[],
  { lineage }: Repository,
): Promise<readonly FoundBackup[]> {
  const places = hosts.map((host) => stoppedLocation(context.host(host)))
  const { backups } = await findBackups(context, cluster.name, places)
  return backups
    .filter(
      (one) => knownDefect(one) === '' && Date.parse(one.manifest.takenAt) >= (lineage.eras[0]?.fromMs ?? 0),
    )
    .toSorted((a, b) => (a.manifest.takenAt < b.manifest.takenAt ? 1 : -1))
    .slice(0, mostOfStops)
    .map((one) => examined(cluster.name, lineage, one))
    .map((one) => ({ ...one, copy: { ...one.copy, standing: 'unused', isOfStop: true } }))
}

/** Examines the snapshot that an operator has named. Throws `RefusedError` if it cannot be restored. */
export async function examineSnapshot(
  { context, cluster }: ClusterScope,
  found: Repository,
  place: Readonly<Record<'host' | 'path', string>>,
): Promise<FoundBackup> {
  const file = await findSnapshot(context, cluster, place)
  if ('is' in file) throw new RefusedError(file.why, { code: 'restore-impossible' })
  const { backup, isBare } = file
  if (!backup)
    return {
      copy: backupCopy.parse({ kind: 'backup', ...place, evidence: 'claimed', standing: 'unused', isBare }),
    }
  const listed = found.backups.find(({ manifest }) => manifest.sha256 === backup.manifest.sha256)
  const { manifest } = backup
  const { copy } = examined(cluster.name, found.lineage, { ...(listed ?? backup), ...place })
  const isOfStop = place.path.includes('/backups/stopped/')
  // Without any lineage, nothing contradicts the name in the manifest.
  const isOwn = found.lineage.eras.length === 0 && manifest.cluster === cluster.name
  return {
    manifest,
    reversals: (listed && countReversals(found).get(listed)) ?? 0,
    copy: { ...copy, isOfStop, standing: 'unused', ...(isOwn && { ownership: 'own' }) },
  }
}
