import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import { seed } from '../../../../test/support/breadth.ts'
import { type BackupManifest, manifest as manifestSchema } from './manifest.ts'
import { prunable } from '../history/removal.ts'
import type { Backup } from './store.ts'
import { clusterIdOf, guessLineage, Lineage, type TimelineRecord } from './timeline.ts'

const restore = (
  id: string,
  beganMs: number,
  replaces: string,
  parent: string,
  revision: number,
): TimelineRecord => ({
  quorate: 'timeline/1',
  cluster: 'demo',
  origin: 'restore',
  run: '',
  clusterId: clusterIdOf(id),
  id,
  beganMs,
  replaces,
  parent,
  revision,
})

const taken = (clusterId: string, ms: number, revision: number) =>
  ({ clusterId, revision, takenAt: new Date(ms).toISOString() }) as BackupManifest
const stored = (manifest: BackupManifest): Backup => ({ host: 'h4', path: '', manifest, present: true })

const undone = [restore('b', 100, 'a', 'a', 20)]
const takenBack = [...undone, restore('c', 200, 'b', 'a', 30)]
const sameId = [restore('a-100', 100, 'a', 'a', 20)]
const copied = [restore('b', 100, '', 'a', 20)]

test.each<[string, TimelineRecord[], string, BackupManifest, string, boolean]>([
  ['a released backup of this cluster ID', [], 'a', taken('a', 10, 5), 'own', true],
  ['a released backup of another', [], 'b', taken('a', 10, 5), 'other', false],
  ['before the branch', undone, 'b', taken('a', 10, 20), 'own', true],
  ['after the branch', undone, 'b', taken('a', 90, 21), 'abandoned', true],
  ['of a parent that went on', undone, 'b', taken('a', 110, 21), 'other', false],
  ['a restore that was undone itself', takenBack, 'c', taken('b', 150, 1000), 'abandoned', true],
  ['the history that came back with that', takenBack, 'c', taken('a', 90, 30), 'own', true],
  ['revisions that the same ID gave out before', sameId, 'a', taken('a', 90, 25), 'abandoned', true],
  ['and again', sameId, 'a', taken('a', 110, 25), 'own', true],
  ['the source of a restore on new hosts', copied, 'b', taken('a', 10, 5), 'own', false],
  ['a copy of this cluster', copied, 'a', taken('b', 110, 5), 'other', false],
  [
    "another cluster's data that was restored here",
    [restore('b', 100, 'e', 'a', 20)],
    'b',
    taken('a', 10, 5),
    'other',
    false,
  ],
])('%s', (_what, records, clusterId, backup, ownership, isPruned) => {
  const lineage = new Lineage(records, clusterId)
  expect([lineage.ownershipOf(backup), prunable([stored(backup)], lineage).backups.length > 0]).toEqual([
    ownership,
    isPruned,
  ])
})

test('the backups alone tell a single lineage, and leave two in doubt', () => {
  const backups = [taken('a', 10, 5), taken('a', 90, 25)]
  const [one, two] = [guessLineage(undone, backups), guessLineage(undone, [...backups, taken('e', 50, 7)])]
  expect(backups.map((backup) => [one.ownershipOf(backup), two.ownershipOf(backup)])).toEqual([
    ['own', 'unknown'],
    ['abandoned', 'unknown'],
  ])
  expect(prunable(backups.map(stored), two).backups).toEqual([])
})

test('the record of a restore wins over that of a first backup, and a circle ends', () => {
  const first = { ...restore('b', 300, '', '', 0), origin: 'first' as const }
  expect(
    new Lineage([...undone, first, restore('a', 50, 'b', 'b', 1)], 'b').eras.map(({ id }) => id),
  ).toEqual(['b', 'a'])
})

test('two histories with one cluster ID are not pruned', () => {
  const twins = [taken('a', 10, 500), taken('a', 20, 7), taken('a', 30, 600), taken('a', 40, 8)]
  expect(prunable(twins.map(stored), new Lineage([], 'a'))).toEqual({ backups: [], inConflict: 4 })
})

test("whatever two clusters restore from, none prunes the other's backups, and a time has the timeline of then", () => {
  const event = fc.record({ by: fc.constantFrom(0, 1), from: fc.option(fc.nat()), onNewHosts: fc.boolean() })
  fc.assert(
    fc.property(fc.array(event, { maxLength: 30 }), (events) => {
      const [ids, records] = [['a', 'b'], [] as TimelineRecord[]]
      const backups: { by: number; backup: Backup }[] = []
      for (const [at, { by, from, onNewHosts }] of events.entries()) {
        const source = from === null ? undefined : backups[from % backups.length]?.backup.manifest
        const [ms, before] = [at + 1, ids[by] ?? '']
        if (!source) backups.push({ by, backup: stored(taken(before, ms, ms)) })
        else
          records.push(
            restore((ids[by] = `c${at}`), ms, onNewHosts ? '' : before, source.clusterId, source.revision),
          )
      }
      for (const [by, id] of ids.entries()) {
        const lineage = new Lineage(records, id)
        for (const backup of prunable(
          backups.map((one) => one.backup),
          lineage,
        ).backups) {
          expect(backups.find((one) => one.backup === backup)?.by).toBe(by)
          const ms = Date.parse(backup.manifest.takenAt)
          expect(lineage.eras.find(({ fromMs }) => fromMs <= ms)?.id).toBe(backup.manifest.clusterId)
        }
      }
    }),
    { seed, numRuns: 500 },
  )
})

test('a released manifest is taken at its beginning', () => {
  const texts = {
    cluster: '',
    clusterId: '',
    member: '',
    memberId: '',
    version: '',
    storageVersion: '',
    hash: '',
    kvHash: '',
    sha256: '',
    run: '',
    storedSha256: '',
  }
  const numbers = { revision: 1, keys: 1, compactRevision: 0, sizeBytes: 1, sequence: 1, storedBytes: 1 }
  const released = { quorate: 'backup/1', ...texts, ...numbers, file: 'a.db', recipients: [], takenAt: 'end' }
  expect(manifestSchema.parse({ ...released, begunAt: 'start' })).toMatchObject({
    takenAt: 'start',
    endedAt: 'end',
  })
  expect(manifestSchema.parse(released)).toMatchObject({ takenAt: 'end', endedAt: 'end' })
})
