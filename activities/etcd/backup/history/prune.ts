import { basename } from 'node:path/posix'
import { z } from 'zod'
import {
  type BackupStore,
  isNoHost,
  type StoreDestination,
} from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import { directoryOf, filesAt, pathIn } from '../snapshots/files.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { readClusterId, readRepository, type Repository } from '../snapshots/repository.ts'
import { type Backup, findBackupDefect } from '../snapshots/store.ts'
import { directoriesOf, writableDestinations } from '../snapshots/destinations.ts'
import type { Lineage } from '../snapshots/timeline.ts'
import { hostsOf, storingHosts } from '../../access/client/pool.ts'
import { removeArgv } from '../../../host/files/shell-functions.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { inspectCurrentMembers } from '../../quorum/status/as-it-is.ts'
import { findLostBackups } from './lost-backups.ts'
import { servingHost } from './served.ts'

export const backupPrune = defineAction({
  name: 'backup.prune',
  title: 'remove old backups',
  doc: "Removes a cluster's old backups according to the retention policy in the inventory, separately for each destination. Verifies the newest backups until it has found `keep` valid ones, then removes all backups older than those. In a bucket, verification stops at the first valid backup, and locked objects are left in place. If `maxAge` is set, a backup is removed only if it is also older than `maxAge`. With continuous backup, the backup must also be older than the retained changes. Removes only backups that are known to belong to this cluster's lineage, and skips destinations that could not be listed completely. If the cluster has lost writes, keeps the backups from before the loss. Removes nothing if there are fewer than `keep` valid backups. Does nothing if the inventory has no `backup` section.",
  effect: 'destroy',
  needs: ['workHost'],
  unattended: true,
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    keepLostWrites: z
      .literal(true)
      .optional()
      .describe(
        'Always applies. If set, a worker older than 0.4.0, which would not keep them, refuses the step',
      ),
  }),
  output: z.strictObject({
    removed: z.array(z.string()).describe('Removed backups, as HOST:PATH'),
    kept: z.array(z.string()).describe('Remaining backups, as HOST:PATH, newest first'),
    why: z.string().describe('Why nothing was removed; "" if any backup was removed'),
    problems: z
      .array(z.string())
      .describe('The destinations that were skipped or retain extra backups, each with the reason'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 60 * 60_000,
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const { backup: store } = cluster
    if (store === undefined) {
      const why = `The inventory has no \`backup\` section for ${name}, so there is no retention policy.`
      return { removed: [], kept: [], why, problems: [] }
    }
    const places = writableDestinations(cluster)
    const clusterId = readClusterId(context, cluster)
    const found = await readRepository(context, cluster, clusterId)
    if ((await clusterId) === '') {
      const why = `Could not read the cluster ID of ${name} from any member or data directory, so its backups cannot be identified.`
      return { removed: [], kept: found.backups.map(destinationKey), why, problems: [why] }
    }
    const pruned = await Promise.all(
      places.map(async (place, at): Promise<Pruned> => {
        const prune = () => prunePlace(context, { cluster, store, place, at, found })
        const done = places.length === 1 ? { value: await prune() } : await attempt(prune)
        return 'why' in done ? { removed: [], kept: [], why: '', problems: [done.why] } : done.value
      }),
    )
    const removed = pruned.flatMap((one) => one.removed).map(destinationKey)
    const problems = [...found.unknown, ...pruned.flatMap((one) => one.problems)]
    const whys = new Set([...pruned.map(({ why }) => why), ...problems].filter(Boolean))
    const kept = pruned.flatMap((one) => one.kept).map(destinationKey)
    return { removed, kept, problems, why: removed.length > 0 ? '' : [...whys].join(' ') }
  },
})

interface Pruned {
  readonly removed: readonly Backup[]
  readonly kept: readonly Backup[]
  readonly why: string
  readonly problems: readonly string[]
}

interface Pruning {
  readonly cluster: Cluster
  readonly store: BackupStore
  readonly place: StoreDestination
  readonly at: number
  readonly found: Repository
}

async function prunePlace(
  context: ActionContext,
  { cluster, store, place, at, found }: Pruning,
): Promise<Pruned> {
  const directories = directoriesOf(place, storingHosts(cluster, hostsOf(cluster)))
  const all = found.backups.filter(({ host, path }) =>
    directories.some((one) => one.host === host && pathIn(one.directory, basename(path)) === path),
  )
  // A dead member's host must not block pruning on the other hosts.
  if (place.host !== undefined && found.silent.includes(place.host))
    return { removed: [], kept: all, why: '', problems: [] }
  const { backups, inConflict } = prunable(all, found.lineage)
  const sound: Backup[] = []
  for (const backup of backups) {
    if (sound.length === store.keepCount) break
    if (sound.some((other) => isSameBackup(other, backup))) continue
    // Each backup was verified when it was written, and every read from a bucket costs money.
    const isTrusted = place.s3 !== undefined && sound.length > 0 && backup.present
    if (isTrusted || (await findBackupDefect(context, backup)) === '') sound.push(backup)
  }
  const [removed, locked]: [Backup[], Backup[]] = [[], []]
  const due = backupsToPrune(backups, sound, store, Date.now())
  const needed = due.length === 0 ? [] : await findNeeded({ context, cluster }, found, due)
  for (const [number, backup] of due.entries()) {
    if (needed.includes(backup)) continue
    const isGone = await removeBackup(context, backup, at === 0 ? String(number) : `${at}.${number}`)
    ;(isGone ? removed : locked).push(backup)
  }
  const conflict = `${inConflict} backups in ${place.host ?? place.directory} were not removed because later backups with the same cluster ID have lower revisions. If two clusters share this ID, give each its own backup destination. Otherwise, the cluster has lost writes: run etcd-inspect.`
  const lost = `Backups in ${place.host ?? place.directory} were not removed because the cluster has lost writes that they can restore. Run etcd-inspect.`
  return {
    removed,
    kept: all.filter((backup) => !removed.includes(backup)),
    why: whyNothingRemoved(store, place, { sound: sound.length, locked: locked.length }),
    problems: inConflict > 0 ? [conflict] : needed.length > 0 ? [lost] : [],
  }
}

/** Returns the backups that must stay because they predate a loss of writes, and so may be needed to restore them. */
async function findNeeded(scope: ClusterScope, found: Repository, due: readonly Backup[]) {
  const serving = servingHost(
    scope,
    await inspectCurrentMembers(scope.context, scope.cluster.name, ['NOSPACE']),
  )
  if (!serving) return []
  const { lost } = await findLostBackups(serving, found, (backup) => due.includes(backup))
  return due.filter(({ manifest }) =>
    lost.some(({ clusterId, at }) => clusterId === manifest.clusterId && at >= manifest.takenAt),
  )
}

/**
 * Returns the backups known to belong to the cluster, newest first. Revisions must increase within a timeline.
 * Otherwise two histories share a cluster ID, which happens when two clusters are created with the same peer URLs and
 * token.
 */
export function prunable(all: readonly Backup[], lineage: Lineage) {
  const own = all.flatMap((backup) => {
    const era = lineage.eraOf(backup.manifest)
    return era?.isProven ? { backup, era, ...backup.manifest } : []
  })
  const inConflict = new Set<Backup>()
  for (const era of lineage.eras) {
    const byTime = own.filter((one) => one.era === era).toSorted((a, b) => a.takenAt.localeCompare(b.takenAt))
    let [highest, lowest] = [0, Infinity]
    for (const { backup, revision } of byTime)
      if (revision < (highest = Math.max(highest, revision))) inConflict.add(backup)
    for (const { backup, revision } of byTime.toReversed())
      if (revision > (lowest = Math.min(lowest, revision))) inConflict.add(backup)
  }
  const sorted = own.toSorted((a, b) => b.era.fromMs - a.era.fromMs).map(({ backup }) => backup)
  // A restore or an accepted loss has settled the conflicts of earlier timelines, so they are not reported again.
  const open = own.filter(({ backup, era }) => era === lineage.eras[0] && inConflict.has(backup))
  return { backups: sorted.filter((backup) => !inConflict.has(backup)), inConflict: open.length }
}

/** Removes a backup. Returns false if it is locked. */
async function removeBackup(
  context: ActionContext,
  { host, path, manifest }: Backup,
  part: string,
): Promise<boolean> {
  if (isNoHost(host)) {
    const remove = (name: string) =>
      filesAt(context, manifest.cluster, host).remove(directoryOf(path), [name])
    return (await remove(manifest.file)) && remove(`${manifest.file}.json`)
  }
  const argv = removeArgv(path, `${path}.json`)
  await context.host(host).job(jobKey(context, part), { argv }, { signal: context.signal })
  return true
}

/**
 * Returns the backups that the retention policy removes. `backups` is sorted newest first; `sound` lists the valid
 * ones.
 */
export function backupsToPrune(
  backups: readonly Backup[],
  sound: readonly Backup[],
  { keepCount, keepMs, continuous }: Pick<BackupStore, 'keepCount' | 'keepMs' | 'continuous'>,
  nowMs: number,
): readonly Backup[] {
  const last = sound[keepCount - 1]
  if (sound.length < keepCount || last === undefined) return []
  const older = backups
    .slice(backups.indexOf(last) + 1)
    .filter((backup) => !sound.some((kept) => isSameBackup(kept, backup)))
  if (keepMs === undefined && continuous === undefined) return older
  // The oldest retained change needs the snapshot that precedes it.
  const leastMs = Math.max(keepMs ?? 0, continuous ? continuous.keepMs + continuous.snapshotEveryMs : 0)
  return older.filter(({ manifest }) => nowMs - Date.parse(manifest.takenAt) > leastMs)
}

/** The same file can appear under several hosts if they are the same machine or share a directory. */
const isSameBackup = (one: Backup, other: Backup): boolean =>
  one.path === other.path && one.manifest.storedSha256 === other.manifest.storedSha256

export function whyNothingRemoved(
  { keepCount }: Pick<BackupStore, 'keepCount'>,
  { host }: Pick<StoreDestination, 'host'>,
  { sound, locked }: Readonly<Record<'sound' | 'locked', number>>,
): string {
  if (locked === 1) return `1 old backup in ${host} is locked and cannot be removed.`
  if (locked > 1) return `${locked} old backups in ${host} are locked and cannot be removed.`
  const valid = sound === 1 ? 'is only 1 valid backup' : `are only ${sound} valid backups`
  if (sound < keepCount) return `There ${valid}, and ${keepCount} must be kept.`
  return 'No backup is old enough to be removed.'
}

function destinationKey({ host, path }: Backup): string {
  return `${host}:${path}`
}
