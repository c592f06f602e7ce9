import type { BackupStore } from '../../../../dsl/inventory/backup-settings.ts'
import type { Backup } from '../snapshots/store.ts'

/**
 * The retention rule. In every function, `backups` has all copies in one destination, newest first by revision, and
 * `sound` has one verified copy of each of the newest backups. All copies of a backup stay or go together.
 */

export type RetentionPolicy = Pick<BackupStore, 'keepCount' | 'keepMs' | 'continuous'>

const dayMs = 86_400_000
const everythingMs = 2 * dayMs
const daily = { periodMs: dayMs, forMs: 14 * dayMs }
const weekly = { periodMs: 7 * dayMs, forMs: 62 * dayMs }

/** The number of verified backups that stay, whatever their age. */
export const floorOf = ({ keepCount = 7 }: RetentionPolicy): number => keepCount

export const retainsByAge = ({ keepCount, keepMs }: RetentionPolicy): boolean =>
  keepCount === undefined && keepMs === undefined

/** The same for all copies of a backup. */
export const backupIdOf = ({ manifest }: Backup): string => `${manifest.file}/${manifest.sha256}`

export const seemsIntact = ({ present, damage }: Backup): boolean => present && !damage

const ageOf = ({ manifest }: Backup, nowMs: number): number => nowMs - Date.parse(manifest.takenAt)

/** Returns the copies that the retention policy removes. */
export function backupsToPrune(
  backups: readonly Backup[],
  sound: readonly Backup[],
  policy: RetentionPolicy,
  nowMs: number,
): readonly Backup[] {
  const older = beyondFloor(backups, sound, policy, nowMs)
  if (!retainsByAge(policy)) return older.filter((one) => ageOf(one, nowMs) > (policy.keepMs ?? -Infinity))
  const kept = new Set([daily, weekly].flatMap((tier) => [...firstOfEach(tier, backups, nowMs)]))
  return older.filter((one) => ageOf(one, nowMs) > everythingMs && !kept.has(backupIdOf(one)))
}

/**
 * Returns the backups that may go when space is short, each with all its copies. Those that are due come first, then
 * the extra ones of each day, the daily ones and the weekly ones, each oldest first. Unless `mayShortenHistory` is set,
 * the daily and weekly ones stay, so that a flood of backups cannot displace them.
 */
export function thinningOrder(
  backups: readonly Backup[],
  sound: readonly Backup[],
  policy: RetentionPolicy,
  { nowMs, mayShortenHistory }: { readonly nowMs: number; readonly mayShortenHistory: boolean },
): readonly (readonly Backup[])[] {
  if (!retainsByAge(policy)) return []
  const [days, weeks] = [firstOfEach(daily, backups, nowMs), firstOfEach(weekly, backups, nowMs)]
  const due = new Set(backupsToPrune(backups, sound, policy, nowMs).map(backupIdOf))
  const rankOf = (id: string) => (due.has(id) ? 0 : weeks.has(id) ? 3 : days.has(id) ? 2 : 1)
  return [...copiesById(beyondFloor(backups, sound, policy, nowMs).toReversed())]
    .filter(([id]) => mayShortenHistory || rankOf(id) < 2)
    .toSorted(([a], [b]) => rankOf(a) - rankOf(b))
    .map(([, copies]) => copies)
}

/** Returns the copies that are older than the floor, and that the continuous backup does not build on. */
export function beyondFloor(
  backups: readonly Backup[],
  sound: readonly Backup[],
  policy: RetentionPolicy,
  nowMs: number,
): readonly Backup[] {
  const last = sound[floorOf(policy) - 1]
  if (last === undefined) return []
  const { continuous } = policy
  // The oldest retained change needs the snapshot that precedes it, however long before.
  const base = continuous && backups.find((one) => seemsIntact(one) && ageOf(one, nowMs) > continuous.keepMs)
  const leastMs = continuous ? continuous.keepMs + continuous.snapshotEveryMs : -Infinity
  const kept = new Set([...backups.slice(0, backups.indexOf(last) + 1), base ?? last].map(backupIdOf))
  return backups.filter((one) => !kept.has(backupIdOf(one)) && ageOf(one, nowMs) > leastMs)
}

/**
 * Chooses a backup for each day or week in UTC: the first, so that later ones cannot replace it. One with two copies is
 * preferred.
 */
function firstOfEach(
  { periodMs, forMs }: typeof daily,
  backups: readonly Backup[],
  nowMs: number,
): ReadonlySet<string> {
  const chosen = new Map<number, { id: string; count: number }>()
  const recent = backups.filter((one) => seemsIntact(one) && ageOf(one, nowMs) <= forMs)
  for (const [id, copies] of copiesById(recent)) {
    const period = Math.floor(Date.parse(copies[0]?.manifest.takenAt ?? '') / periodMs)
    const count = Math.min(2, copies.length)
    if (count >= (chosen.get(period)?.count ?? 0)) chosen.set(period, { id, count })
  }
  return new Set([...chosen.values()].map(({ id }) => id))
}

function copiesById(backups: readonly Backup[]): ReadonlyMap<string, readonly Backup[]> {
  const copies = new Map<string, Backup[]>()
  for (const one of backups) copies.set(backupIdOf(one), [...(copies.get(backupIdOf(one)) ?? []), one])
  return copies
}
