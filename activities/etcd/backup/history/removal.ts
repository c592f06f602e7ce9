import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import { attempt } from '../../../common/failure.ts'
import { sha256Of } from '../../../common/sha256.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { removeArgv } from '../../../host/files/shell-functions.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { inspectCurrentMembers } from '../../quorum/status/as-it-is.ts'
import { ownDirectory } from '../snapshots/destinations.ts'
import { directoryOf, filesAt, pathIn } from '../snapshots/files.ts'
import { readRepository, type Repository } from '../snapshots/repository.ts'
import { type Backup, findBackupDefect } from '../snapshots/store.ts'
import type { Lineage } from '../snapshots/timeline.ts'
import { findLostBackups } from './lost-backups.ts'
import { backupIdOf, floorOf, retainsByAge, seemsIntact, thinningOrder } from './retention.ts'
import { servingHost } from './served.ts'
import { agingMs, readClusterTime } from '../snapshots/clock.ts'

/** The checks that pruning, thinning and etcd-clean-up make before removing a backup. */

/** Backups that are pruned together. */
export interface RetentionGroup {
  /** A host, `@NAME`, or `defaultGroup`. */
  readonly name: string
  readonly copies: readonly Backup[]
  readonly isBucket: boolean
}

export const defaultGroup = 'the default locations'

const isIn = (directory: string, { path, manifest }: Backup): boolean =>
  pathIn(directory, manifest.file) === path

const destinationOf = ({ cluster }: ClusterScope, backup: Backup) =>
  cluster.backup?.places.find(({ host, directory }) => host === backup.host && isIn(directory, backup))

/** True for a backup that a version before 0.5.0 may have kept without a limit. Only etcd-clean-up removes it. */
export function hasNoLimit({ cluster, context }: ClusterScope, backup: Backup): boolean {
  if (backup.manifest.prunable || isNoHost(backup.host)) return false
  if (!isIn(ownDirectory(context.host(backup.host)), backup)) return false
  const places = (cluster.backup?.places ?? []).filter(
    ({ host = backup.host, directory }) => host === backup.host && isIn(directory, backup),
  )
  // The default directory of a destination is also the default one in the work directory.
  return places.length === 0 || (retainsByAge(cluster.backup ?? {}) && !places.some((one) => one.readOnly))
}

/**
 * Returns a group for each writable destination that names a host or bucket, and one for all default locations. A dead
 * host does not block pruning on the others.
 */
export function retentionGroups(scope: ClusterScope, found: Repository): readonly RetentionGroup[] {
  const all = found.backups.filter((backup) => !hasNoLimit(scope, backup))
  const named = (scope.cluster.backup?.places ?? []).flatMap((place) => {
    const { host: name, readOnly, s3 } = place
    if (name === undefined || readOnly || found.silent.includes(name)) return []
    return {
      name,
      isBucket: s3 !== undefined,
      copies: all.filter((one) => destinationOf(scope, one) === place),
    }
  })
  const copies = all.filter((backup) => !destinationOf(scope, backup))
  if (copies.length === 0 && named.length > 0) return named
  return [...named, { name: defaultGroup, isBucket: false, copies }]
}

/**
 * Returns the backups known to belong to the cluster, newest first. Revisions must increase within a timeline.
 * Otherwise two histories share a cluster ID, which happens when two clusters are created with the same peer URLs and
 * token.
 */
export function prunable(all: readonly Backup[], lineage: Lineage) {
  const own = all.flatMap((backup) => {
    const era = lineage.eraOf(backup.manifest)
    return era?.isProven ? { backup, era } : []
  })
  const goesBack = (one: Backup, other: Backup) =>
    one.manifest.revision < other.manifest.revision && isLater(one, other)
  const inConflict = new Set(
    own.filter(({ backup: a, era }) =>
      own.some(({ backup: b, era: other }) => era === other && (goesBack(a, b) || goesBack(b, a))),
    ),
  )
  const sorted = own.filter((one) => !inConflict.has(one)).toSorted((a, b) => b.era.fromMs - a.era.fromMs)
  // A restore or an accepted loss has settled the conflicts of earlier timelines, so they are not reported again.
  const open = [...inConflict].filter(({ era }) => era === lineage.eras[0])
  return { backups: sorted.map(({ backup }) => backup), inConflict: open.length }
}

/**
 * A clock can jump, so the sequence numbers must not contradict it. They decide alone within a directory, which is
 * listed completely before each write since 0.5.0.
 */
function isLater(one: Backup, other: Backup): boolean {
  const [a, b] = [one.manifest, other.manifest]
  const isBeside = one.host === other.host && isIn(directoryOf(other.path), one)
  if (a.prunable && b.prunable && isBeside && a.sequence !== b.sequence) return a.sequence > b.sequence
  return !(a.sequence < b.sequence) && a.takenAt > b.takenAt
}

/** Returns one copy of each of the newest `count` backups that `isSound` accepts. */
async function pickNewest(
  backups: readonly Backup[],
  count: number,
  isSound: (backup: Backup, found: number) => Promise<boolean>,
): Promise<readonly Backup[]> {
  const sound = new Map<string, Backup>()
  for (const backup of backups.filter(seemsIntact))
    if (sound.size < count && !sound.has(backupIdOf(backup)) && (await isSound(backup, sound.size)))
      sound.set(backupIdOf(backup), backup)
  return [...sound.values()]
}

/**
 * Applies a rule that needs the newest verified backups. Reads one copy of each of them, and only if the rule would
 * otherwise select something.
 */
export async function selectAfterVerifying<Selected>(
  { context, cluster }: ClusterScope,
  { copies, isBucket }: Omit<RetentionGroup, 'name'>,
  select: (sound: readonly Backup[]) => readonly Selected[],
) {
  const count = floorOf(cluster.backup ?? {})
  const assumed = await pickNewest(copies, count, async () => true)
  if (select(assumed).length === 0) return { sound: assumed, selected: [] }
  // Each backup was verified when it was written, and every read from a bucket costs money.
  const sound = await pickNewest(
    copies,
    count,
    async (backup, found) => (isBucket && found > 0) || (await findBackupDefect(context, backup)) === '',
  )
  return { sound, selected: select(sound) }
}

/** Returns the backups that must stay because they predate a loss of writes, and so may be needed to restore them. */
export async function findNeededBackups(scope: ClusterScope, found: Repository, due: readonly Backup[]) {
  if (due.length === 0) return []
  const serving = servingHost(
    scope,
    await inspectCurrentMembers(scope.context, scope.cluster.name, ['NOSPACE']),
  )
  if (!serving) return []
  const { lost } = await findLostBackups(serving, found, (backup) => due.includes(backup))
  return due.filter(({ manifest }) =>
    lost.some(
      ({ clusterId, at, revision }) =>
        clusterId === manifest.clusterId && (at >= manifest.takenAt || revision === manifest.revision),
    ),
  )
}

/** Returns the backups on hosts and on the worker that may go when space is short, in that order. Read-only. */
export async function findThinnable(scope: ClusterScope): Promise<readonly (readonly Backup[])[]> {
  const { context, cluster } = scope
  const policy = cluster.backup ?? {}
  if (!retainsByAge(policy)) return []
  const found = await readRepository(context, cluster)
  const origin = await attempt(async () => context.runs?.originOf(context.run.key))
  const when = {
    nowMs: agingMs(await readClusterTime(context, cluster)),
    mayShortenHistory: 'value' in origin && !origin.value?.isUnsigned,
  }
  const orders = retentionGroups(scope, found).map(async ({ copies: all, isBucket }) => {
    const copies = isBucket ? [] : prunable(all, found.lineage).backups
    const order = (sound: readonly Backup[]) => thinningOrder(copies, sound, policy, when)
    return (await selectAfterVerifying(scope, { copies, isBucket }, order)).selected
  })
  const all = (await Promise.all(orders)).flat()
  const needed = await findNeededBackups(scope, found, all.flat())
  return all.filter((copies) => !copies.some((one) => needed.includes(one)))
}

/** Removes a copy. Returns false if it is locked. */
export async function removeBackup(
  context: ActionContext,
  { host, path, manifest }: Backup,
): Promise<boolean> {
  if (isNoHost(host)) {
    const remove = (name: string) =>
      filesAt(context, manifest.cluster, host).remove(directoryOf(path), [name])
    return (await remove(manifest.file)) && remove(`${manifest.file}.json`)
  }
  const key = jobKey(context, `remove.${sha256Of(path).slice(0, 10)}`)
  await context.host(host).job(key, { argv: removeArgv(path, `${path}.json`) }, { signal: context.signal })
  return true
}

export const copyName = ({ host, path }: Pick<Backup, 'host' | 'path'>): string => `${host}:${path}`
