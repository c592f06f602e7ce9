import { z } from 'zod'
import type { BackupStore } from '../../../dsl/inventory/inventory.ts'
import { defineAction } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { type Backup, findBackups, storePlaces, whyNotSound } from './store.ts'
import { hostsOf } from '../client/pool.ts'

export const backupPrune = defineAction({
  name: 'backup.prune',
  title: 'remove old backups',
  doc: 'Removes old backups of a cluster by the retention in the inventory. Reads the newest backups in full until `keep` of them are sound, and removes those older than the last of these. With `maxAge`, a removed backup must also be older than that. Removes nothing while there are fewer than `keep` sound backups. Does nothing if the inventory has no `backup`.',
  effect: 'destroy',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    removed: z.array(z.string()).describe('Removed backups, HOST:PATH'),
    kept: z.array(z.string()).describe('Remaining backups, HOST:PATH, newest first'),
    why: z.string().describe('Why nothing was removed; "" if something was'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 60 * 60_000,
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const { backup: store } = cluster
    if (store === undefined)
      return {
        removed: [],
        kept: [],
        why: `The inventory has no \`backup\` for ${name}, so there is no retention.`,
      }
    const { backups } = await findBackups(context, name, storePlaces(store, hostsOf(cluster)))
    const sound: Backup[] = []
    for (const backup of backups) {
      if (sound.length === store.keepCount) break
      if (sound.some((other) => isSameBackup(other, backup))) continue
      if ((await whyNotSound(context, backup)) === '') sound.push(backup)
    }
    const outdated = whatGoes(backups, sound, store, Date.now())
    for (const [at, { host, path }] of outdated.entries()) {
      const argv = ['rm', '-f', '--', path, `${path}.json`]
      await context.host(host).job(jobKey(context, String(at)), { argv }, { signal: context.signal })
    }
    return {
      removed: outdated.map(placeOf),
      kept: backups.filter((backup) => !outdated.includes(backup)).map(placeOf),
      why: outdated.length > 0 ? '' : whyNothing(store, sound),
    }
  },
})

/** Returns the backups that a retention removes. Pure. `backups` are sorted newest first; `sound` are those found sound. */
export function whatGoes(
  backups: readonly Backup[],
  sound: readonly Backup[],
  { keepCount, keepMs }: Pick<BackupStore, 'keepCount' | 'keepMs'>,
  nowMs: number,
): readonly Backup[] {
  const last = sound[keepCount - 1]
  if (sound.length < keepCount || last === undefined) return []
  const older = backups
    .slice(backups.indexOf(last) + 1)
    .filter((backup) => !sound.some((kept) => isSameBackup(kept, backup)))
  if (keepMs === undefined) return older
  return older.filter(({ manifest }) => nowMs - Date.parse(manifest.takenAt) > keepMs)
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
