import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import { seed } from '../../../../test/support/breadth.ts'
import { type BackupManifest, newestFirst } from '../snapshots/manifest.ts'
import type { Backup } from '../snapshots/store.ts'
import { Lineage } from '../snapshots/timeline.ts'
import { prunable } from './removal.ts'
import { backupIdOf, backupsToPrune, type RetentionPolicy, thinningOrder } from './retention.ts'

const [hour, day] = [3_600_000, 86_400_000]
const now = Date.parse('2027-03-10T12:00:00Z')

function copy(revision: number, takenMs: number, host = 'h1', over: Partial<BackupManifest> = {}): Backup {
  const [file, takenAt] = [`r${revision}`, new Date(takenMs).toISOString()]
  const facts = { clusterId: 'a', revision, sequence: revision, takenAt, file, sha256: file, prunable: true }
  return { host, path: `/b/${file}`, present: true, manifest: { ...facts, ...over } as BackupManifest }
}

/** `ages` are in days, newest first. */
const aged = (ages: readonly number[]) => ages.map((age, at) => copy(ages.length - at, now - age * day))
const agesOf = (backups: readonly Backup[]) =>
  backups.map(({ manifest }) => Math.round((now - Date.parse(manifest.takenAt)) / hour) / 24)
const floor = (backups: readonly Backup[]) =>
  backups
    .filter((one, at) => backups.findIndex((other) => backupIdOf(other) === backupIdOf(one)) === at)
    .slice(0, 7)
const pruned = (backups: readonly Backup[], policy: RetentionPolicy = {}, nowMs = now) => {
  const due = backupsToPrune(backups, floor(backups), policy, nowMs)
  return backups.filter((one) => !due.includes(one))
}
const fresh = Array.from({ length: 7 }, () => 0)
const continuous = { keepMs: 3 * day, snapshotEveryMs: 6 * hour, storeEveryMs: 1000 }

test.each<[string, readonly number[], RetentionPolicy, readonly number[]]>([
  ['two days of everything', [1, 1.25, 1.75, 2], {}, [1, 1.25, 1.75, 2]],
  ['then the first of each day', [3, 3.25, 3.5, 4, 4.25], {}, [3.5, 4.25]],
  ['then the first of each week', [15, 16, 20, 21, 22], {}, [20, 22]],
  ['nothing after two months', [61, 63, 400], {}, [61]],
  ['a date in the future', [-400, 400], {}, [-400]],
  ['keep', [1, 3], { keepCount: 7 }, []],
  ['maxAge', [3, 3.25, 5], { keepMs: 4 * day }, [3, 3.25]],
  ['the base of the continuous backup', [2.75, 3, 100, 101], { continuous }, [2.75, 3, 100]],
])('beyond the newest seven: %s', (_, ages, policy, kept) => {
  expect(agesOf(pruned(aged([...fresh, ...ages]), policy))).toEqual([...fresh, ...kept])
})

test('a day keeps an intact backup, and prefers one with two copies', () => {
  const at = (hours: number) => now - 5 * day - hours * hour
  const damaged = ['h1', 'h2'].map((host) => ({ ...copy(-3, at(3), host), damage: 'changed' }))
  const twice = [copy(-1, at(1)), copy(-1, at(1), 'h2')]
  expect(pruned([...aged(fresh), ...twice, copy(-2, at(2)), ...damaged]).slice(7)).toEqual(twice)
})

test('a backup every six hours leaves no gap of more than a day in two weeks, or a week in two months', () => {
  let kept: readonly Backup[] = []
  for (let at = 400; at >= 0; at--) {
    const nowMs = now - at * 6 * hour
    kept = pruned([copy(1000 - at, nowMs), ...kept], {}, nowMs)
  }
  const ages = agesOf(kept)
  for (const [at, age] of ages.entries())
    expect(age - (ages[at - 1] ?? 0)).toBeLessThanOrEqual(age <= 2 ? 0.25 : age <= 14 ? 1 : 7)
  expect([ages.length, ages.at(-1)]).toEqual([9 + 12 + 6, 55.5])
})

test('thinning takes what is due, then the extra ones, and the daily and weekly ones only if it may', () => {
  const backups = aged([...fresh, 1, 1.25, 3.5, 4.5, 30, 100])
  const order = (mayShortenHistory: boolean, policy = {}) =>
    agesOf(thinningOrder(backups, floor(backups), policy, { nowMs: now, mayShortenHistory }).flat())
  expect(order(true)).toEqual([100, 1, 3.5, 1.25, 30, 4.5])
  expect(order(false)).toEqual([100, 1])
  expect(order(true, { keepCount: 7 })).toEqual([])
})

const histories = fc
  .array(
    fc.record({
      hours: fc.integer({ min: -2400, max: 2400 }),
      hosts: fc.subarray(['h1', 'h2', 'h3'], { minLength: 1 }),
    }),
    {
      maxLength: 40,
      size: 'max',
    },
  )
  .map((all) =>
    newestFirst(
      all.flatMap(({ hours, hosts }, at) => hosts.map((host) => copy(at + 1, now - hours * hour, host))),
    ),
  )

test('whatever the clocks say, the newest seven stay, copies stay together, and there is no conflict', () => {
  fc.assert(
    fc.property(
      histories,
      fc.integer({ min: -1000, max: 1000 }),
      fc.boolean(),
      (backups, days, isContinuous) => {
        const [policy, nowMs] = [isContinuous ? { continuous } : {}, now + days * day]
        expect(prunable(backups, new Lineage([], 'a'))).toEqual({ backups, inConflict: 0 })
        const thinned = new Set(
          thinningOrder(backups, floor(backups), policy, {
            nowMs,
            mayShortenHistory: true,
          }).flat(),
        )
        const kept = pruned(backups, policy, nowMs)
        for (const left of [kept, backups.filter((one) => !thinned.has(one))]) {
          const ids = new Set([...left, ...floor(backups)].map(backupIdOf))
          expect(backups.filter((one) => ids.has(backupIdOf(one)))).toEqual(left)
        }
        expect(pruned(kept, policy, nowMs)).toEqual(kept)
        expect(backupsToPrune(backups, floor(backups).slice(0, 6), policy, nowMs)).toEqual([])
      },
    ),
    { seed, numRuns: 300 },
  )
})

test('a flood of backups displaces no day of the last two weeks', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 13, max: 14 * 24 }), { maxLength: 40 }), (hours) => {
      const before = aged(hours.toSorted((a, b) => a - b).map((one) => one / 24))
      const all = [...Array.from({ length: 50 }, (_, at) => copy(1000 - at, now)), ...before]
      const thinned = new Set(
        thinningOrder(all, floor(all), {}, { nowMs: now, mayShortenHistory: false }).flat(),
      )
      const daysOf = (some: readonly Backup[]) =>
        new Set(some.map(({ manifest }) => manifest.takenAt.slice(0, 10)))
      expect(daysOf(pruned(all).filter((one) => !thinned.has(one)))).toEqual(daysOf(all))
    }),
    { seed, numRuns: 200 },
  )
})

test.each([
  ['the clock agrees', now + hour, 'h2'],
  ['the clock went back too', now - hour, 'h1'],
])('a later backup with a lower revision is a conflict if %s', (_, takenMs, host) => {
  const backups = [copy(50, now), copy(7, takenMs, host, { sequence: 51 })]
  expect(prunable(backups, new Lineage([], 'a'))).toEqual({ backups: [], inConflict: 2 })
})
