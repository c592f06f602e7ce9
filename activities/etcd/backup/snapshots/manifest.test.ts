import { expect, test } from '@jest/globals'
import { whyNothingRemoved } from '../history/prune.ts'
import { backupsToPrune } from '../history/retention.ts'
import { type BackupManifest, newestFirst } from './manifest.ts'
import type { Backup } from './store.ts'

const backup = (file: string, over: Partial<BackupManifest> = {}): Backup => ({
  host: 'h',
  path: `/b/${file}`,
  present: true,
  manifest: {
    quorate: 'backup/1',
    cluster: 'demo',
    clusterId: 'c1',
    member: 'm',
    memberId: 'a',
    version: '3.6.16',
    storageVersion: '3.6.0',
    revision: 1,
    keys: 1,
    hash: '',
    kvHash: '',
    compactRevision: 0,
    sizeBytes: 1,
    sha256: file,
    takenAt: '2026-01-01T00:00:00.000Z',
    endedAt: '2026-01-01T00:00:00.000Z',
    run: 'r',
    sequence: 1,
    file,
    storedBytes: 1,
    storedSha256: file,
    recipients: [],
    ...over,
  },
})
const files = (backups: readonly Backup[]): string[] => backups.map(({ manifest }) => manifest.file)

test.each<[string, readonly Backup[], readonly string[]]>([
  [
    'by revision, not by clock',
    [
      backup('a', { revision: 10, takenAt: '2030-01-01T00:00:00Z' }),
      backup('b', { revision: 20, takenAt: '2020-01-01T00:00:00Z' }),
    ],
    ['b', 'a'],
  ],
  [
    'with the same revision, the latest backup',
    [backup('a', { revision: 5, sequence: 2 }), backup('b', { revision: 5, sequence: 3 })],
    ['b', 'a'],
  ],
  [
    'backups of a restored cluster before older ones of the former cluster, despite lower revisions',
    [
      backup('old', { revision: 900, sequence: 1 }),
      backup('new1', { clusterId: 'c2', revision: 500, sequence: 2 }),
      backup('new2', { clusterId: 'c2', revision: 600, sequence: 3 }),
      backup('older', { revision: 800, sequence: 4 - 4 }),
    ],
    ['new2', 'new1', 'old', 'older'],
  ],
])('newest first: %s', (_what, backups, expected) => {
  expect(files(newestFirst(backups))).toEqual(expected)
  expect(files(newestFirst(backups.toReversed()))).toEqual(expected)
})

const day = 24 * 60 * 60_000
const now = Date.parse('2026-01-10T00:00:00Z')
const all = [5, 4, 3, 2, 1].map((revision) =>
  backup(String(revision), { revision, takenAt: new Date(now - (6 - revision) * day).toISOString() }),
)

test.each<[string, readonly string[], { keepCount: number; keepMs?: number }, readonly string[]]>([
  ['what is beyond the count goes', ['5', '4'], { keepCount: 2 }, ['3', '2', '1']],
  ['a broken one among the newest counts for nothing', ['5', '3'], { keepCount: 2 }, ['2', '1']],
  ['too few sound ones: nothing goes', ['5'], { keepCount: 2 }, []],
  ['none is sound: nothing goes', [], { keepCount: 1 }, []],
  ['beyond the count, only what is too old', ['5'], { keepCount: 1, keepMs: 3.5 * day }, ['2', '1']],
  ['nothing is too old', ['5'], { keepCount: 1, keepMs: 30 * day }, []],
])('%s', (_what, sound, retention, expected) => {
  const found = all.filter(({ manifest }) => sound.includes(manifest.file))
  expect(files(backupsToPrune(all, found, retention, now))).toEqual(expected)
})

test('the snapshots that the kept changes begin with stay', () => {
  const continuous = { keepMs: 2.5 * day, snapshotEveryMs: day, storeEveryMs: 1000 }
  expect(files(backupsToPrune(all, all.slice(0, 1), { keepCount: 1, continuous }, now))).toEqual(['2', '1'])
})

test('a backup dated in the future is not too old', () => {
  const ahead = [backup('2', { revision: 2 }), backup('1', { takenAt: '2099-01-01T00:00:00Z' })]
  expect(backupsToPrune(ahead, ahead.slice(0, 1), { keepCount: 1, keepMs: day }, now)).toEqual([])
})

test.each([
  [1, 0, 'There is only 1 valid backup, and 3 must be kept.'],
  [2, 0, 'There are only 2 valid backups, and 3 must be kept.'],
  [3, 0, 'No backup is old enough to be removed.'],
  [3, 1, '1 old backup in @s3 is locked and cannot be removed.'],
  [3, 2, '2 old backups in @s3 are locked and cannot be removed.'],
])('why nothing is removed with %i valid and %i locked backups', (sound, locked, why) => {
  expect(whyNothingRemoved({ keepCount: 3 }, { host: '@s3' }, { sound, locked })).toBe(why)
})
