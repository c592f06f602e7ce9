import { basename } from 'node:path/posix'
import { z } from 'zod'
import { type BackupStore, isNoHost, type StorePlace } from '../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { attempt } from '../../common/failure.ts'
import { directoryOf, filesAt, pathIn } from './files.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { readClusterId, readRepository, type Repository } from './repository.ts'
import { type Backup, directoriesOf, whyNotSound, writtenPlaces } from './store.ts'
import type { Lineage } from './timeline.ts'
import { hostsOf } from '../client/pool.ts'

export const backupPrune = defineAction({
  name: 'backup.prune',
  title: 'remove old backups',
  doc: "Removes old backups of a cluster by the retention in the inventory, in each place by itself. Reads the newest backups in full until `keep` of them are sound, and removes those older than the last of these. In a bucket it reads only until one is sound, and leaves what is locked. With `maxAge`, a removed backup must also be older than that, and with a continuous backup older than its changes. Removes only backups that are known to be of this cluster's lineage, and none in a place whose list is incomplete. Removes nothing while there are fewer than `keep` sound backups. Does nothing if the inventory has no `backup`.",
  effect: 'destroy',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    removed: z.array(z.string()).describe('Removed backups, HOST:PATH'),
    kept: z.array(z.string()).describe('Remaining backups, HOST:PATH, newest first'),
    why: z.string().describe('Why nothing was removed; "" if something was'),
    problems: z.array(z.string()).describe('Why a place was passed over, or keeps more, one sentence each'),
  }),
  example: { cluster: 'demo' },
  complete: (given) => ({ problems: [], ...given }),
  timeoutMs: 60 * 60_000,
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const { backup: store } = cluster
    if (store === undefined)
      return {
        removed: [],
        kept: [],
        problems: [],
        why: `The inventory has no \`backup\` for ${name}, so there is no retention.`,
      }
    const places = writtenPlaces(cluster)
    const clusterId = readClusterId(context, cluster)
    const found = await readRepository(context, cluster, clusterId)
    if ((await clusterId) === '') {
      const why = `No member or data directory tells the cluster ID of ${name}, so it is unknown whose the backups are.`
      return { removed: [], kept: found.backups.map(placeOf), why, problems: [why] }
    }
    const pruned = await Promise.all(
      places.map(async (place, at): Promise<Pruned> => {
        const prune = () => prunePlace(context, cluster, { store, place, at, found })
        const done = places.length === 1 ? { value: await prune() } : await attempt(prune)
        return 'why' in done ? { removed: [], kept: [], why: '', problems: [done.why] } : done.value
      }),
    )
    const removed = pruned.flatMap((one) => one.removed).map(placeOf)
    const problems = [...found.unknown, ...pruned.flatMap((one) => one.problems)]
    const whys = new Set([...pruned.map(({ why }) => why), ...problems].filter(Boolean))
    const kept = pruned.flatMap((one) => one.kept).map(placeOf)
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
  readonly store: BackupStore
  readonly place: StorePlace
  readonly at: number
  readonly found: Repository
}

async function prunePlace(
  context: ActionContext,
  cluster: Cluster,
  { store, place, at, found }: Pruning,
): Promise<Pruned> {
  const directories = directoriesOf(place, hostsOf(cluster))
  const all = found.backups.filter(({ host, path }) =>
    directories.some((one) => one.host === host && pathIn(one.directory, basename(path)) === path),
  )
  // A dead member's host must not stop the retention on the others.
  if (place.host !== undefined && found.silent.includes(place.host))
    return { removed: [], kept: all, why: '', problems: [] }
  const { backups, inConflict } = prunable(all, found.lineage)
  const sound: Backup[] = []
  for (const backup of backups) {
    if (sound.length === store.keepCount) break
    if (sound.some((other) => isSameBackup(other, backup))) continue
    // Each was read back when it was written, and a bucket charges for every reading.
    const isTrusted = place.s3 !== undefined && sound.length > 0 && backup.present
    if (isTrusted || (await whyNotSound(context, backup)) === '') sound.push(backup)
  }
  const [removed, locked]: [Backup[], Backup[]] = [[], []]
  for (const [number, backup] of whatGoes(backups, sound, store, Date.now()).entries()) {
    const isGone = await removeBackup(context, backup, at === 0 ? String(number) : `${at}.${number}`)
    ;(isGone ? removed : locked).push(backup)
  }
  const conflict = `${inConflict} backups in ${place.host ?? place.directory} stay, because later ones of the same cluster ID have lower revisions. If two clusters have this ID, give each its own place. Otherwise move the older backups away.`
  return {
    removed,
    kept: all.filter((backup) => !removed.includes(backup)),
    why:
      locked.length > 0
        ? `${place.host} keeps ${locked.length} old backups: they are locked.`
        : whyNothing(store, sound),
    problems: inConflict > 0 ? [conflict] : [],
  }
}

/**
 * Returns the backups that are known to be the cluster's, newest first. Revisions rise within a timeline; where they do not,
 * two histories have one cluster ID, as two clusters do that were built with the same peer URLs and token. Pure.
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
  return { backups: sorted.filter((backup) => !inConflict.has(backup)), inConflict: inConflict.size }
}

/** Returns false if it is locked. */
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
  const argv = ['rm', '-f', '--', path, `${path}.json`]
  await context.host(host).job(jobKey(context, part), { argv }, { signal: context.signal })
  return true
}

/** Returns the backups that a retention removes. Pure. `backups` are sorted newest first; `sound` are those found sound. */
export function whatGoes(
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
  // The oldest change that is kept needs the snapshot before it.
  const leastMs = Math.max(keepMs ?? 0, continuous ? continuous.keepMs + continuous.snapshotEveryMs : 0)
  return older.filter(({ manifest }) => nowMs - Date.parse(manifest.takenAt) > leastMs)
}

/** Hosts that are one machine, or that share a directory, show the same file. */
const isSameBackup = (one: Backup, other: Backup): boolean =>
  one.path === other.path && one.manifest.storedSha256 === other.manifest.storedSha256

function whyNothing({ keepCount }: BackupStore, sound: readonly Backup[]): string {
  if (sound.length < keepCount)
    return `There are ${sound.length} sound backups, and ${keepCount} must be kept.`
  return 'No backup is old enough.'
}

function placeOf({ host, path }: Backup): string {
  return `${host}:${path}`
}
