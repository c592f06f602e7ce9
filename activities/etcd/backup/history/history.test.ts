import { describe, expect, test } from '@jest/globals'
import { fc } from '../../../../test/support/properties.ts'
import { logOf as log } from '../../../../test/support/samples/log.ts'
import { decided, surveyOf } from '../../../../test/support/samples/recovery.ts'
import { down, readable, sampleSurvey } from '../../../../test/support/samples/survey.ts'
import type { Backup } from '../snapshots/store.ts'
import type { TimelineRecord } from '../snapshots/timeline.ts'
import type { WalSegment } from '../../access/host/wal-end.ts'
import { withHistory } from '../../diagnosis/observe/history.ts'
import { compareLogs } from './compare-logs.ts'
import { copyOf, copyText, noHistory } from './copy.ts'
import { countReversals, expectedBackups } from './expected.ts'
import { lostObservation } from './last-observation.ts'
import { lostAmong } from './lost-backups.ts'
import { placeMember } from './member-data.ts'
import { type CopyEvidence, positionInHistory } from './place.ts'

const served = { clusterId: 'a', revision: 100, term: 5 }

test.each<[string, Partial<CopyEvidence>, string, string]>([
  ['nothing is known', {}, 'behind', 'unknown'],
  ['a log that could not be read', { revision: 50, unread: 'No.' }, 'unknown', 'unknown'],
  ['a lower revision', { revision: 50 }, 'behind', 'unknown'],
  ['the same hash at the same revision', { revision: 100, hash: 'same' }, 'same', 'same'],
  ['the same hash under another ID', { clusterId: 'b', revision: 50, hash: 'same' }, 'behind', 'behind'],
  ['the same hash with a higher term', { revision: 50, term: 9, hash: 'same' }, 'behind', 'behind'],
  ['a higher revision', { revision: 101 }, 'ahead', 'ahead'],
  ['a higher term', { revision: 50, term: 6 }, 'diverged', 'diverged'],
  ['another hash', { revision: 50, hash: 'different' }, 'diverged', 'diverged'],
  ['another ID', { clusterId: 'b', revision: 50 }, 'diverged', 'diverged'],
  ['a revision that the cluster went back behind', { revision: 50, wasUndone: true }, 'diverged', 'diverged'],
])('%s', (_, evidence, ...places) => {
  const copy = { clusterId: 'a', ...evidence }
  expect([positionInHistory(copy, served), positionInHistory(copy, served, true)]).toEqual(places)
})

test.each([
  [1, false],
  [2, true],
  [undefined, true],
])('a member with the ID of a lost backup, and a log that ends in term %s, is lost: %s', (term, lost) => {
  const data = { clusterId: 'b', host: 'h1', path: '/data', memberId: '1', wal: '/wal', term }
  expect(placeMember(data, served, [copyOf({ clusterId: 'b' }, { kind: 'backup' })]).lost).toBe(lost)
})

describe('logs', () => {
  test.each([
    [11, 10, 'h1'],
    [10, 11, 'h3'],
  ])(
    'of two stopped histories at revisions %i and %i, %s counts as served, and a recovery chooses neither',
    async (most, one, kept) => {
      const stopped = (revision: number, text: string) => ({ ...readable({ revision }), segment: log(text) })
      const sample = sampleSurvey({
        spares: 0,
        member: { 'etcd-1': down, 'etcd-2': down, 'etcd-3': down },
        host: { h1: stopped(most, '.abcd'), h2: stopped(most, '.abcd'), h3: stopped(one, '.axyz') },
      })
      // Only the search for directories that were moved aside needs the hosts, and it may fail.
      const scope = { cluster: 'demo', context: { inventory: { file: '', clusters: {} } } }
      const found = { backups: [], timelines: [], unknown: [], silent: [] }
      const seen = await withHistory(scope as never, sample, found, false)
      expect(copyText(seen.history?.served ?? noHistory.served)).toMatch(`the data on ${kept} (revision 11`)
      const survey = await surveyOf(seen)
      expect(() => decided(survey)).toThrow(/have diverged.*host=h[13].*host=h[13]/)
    },
  )

  const place = (copy: WalSegment, other: WalSegment) =>
    positionInHistory({ clusterId: 'a', log: compareLogs(copy, other) }, served, true)

  test.each([
    ['a member that is down', '.ab', '.abcd', 'behind', []],
    ['uncommitted entries', '.ab|xy', '.abcd', 'behind', []],
    ['a reverted majority', '.abcd', '.ab', 'ahead', ['"d"', '"c"']],
    ['an empty majority', '.abc', '.x', 'diverged', ['"c"', '"b"', '"a"']],
    ['a member that has joined the wrong history', '.abz', '.xyz', 'diverged', ['"b"', '"a"']],
    ['a complete survivor that was forced', '.ab.', '.ab--.c', 'behind', []],
    ['a lagging survivor that was forced', '.abc', '.ab--.d', 'diverged', ['"c"']],
  ])('%s', (_, copy, other, expected, keys) => {
    expect([place(log(copy), log(other)), compareLogs(log(copy), log(other))?.keys]).toEqual([expected, keys])
  })

  test('logs without a common index prove nothing', () => {
    expect(place(log('.ab'), log('xy', 10))).toBe('unknown')
  })

  test('a member that forced its own cluster has left', () => {
    expect(compareLogs(log('.a--.x'), log('.abc'))).toMatchObject({ hasLeft: true })
  })

  test('only a history with shared writes can overtake a copy', () => {
    expect(['.axyz', '.wxyz'].map((text) => compareLogs(log('.ab'), log(text))?.isOvertaken)).toEqual([
      true,
      false,
    ])
  })

  test.each([
    ['began later', '.ax', 2000, '.ab', 1000, true],
    ['began earlier', '.ax', 1000, '.ab', 2000, false],
    ['began later, on a member with a lower ID', '.ax', 2 ** 48 + 2000, '.ab', 2 ** 49 + 1000, true],
    ['began earlier, on a member with a higher ID', '.ax', 2 ** 49 + 1000, '.ab', 2 ** 48 + 2000, false],
    ['began after a forced start of the other', '.ax', 2000, '.a-b', 1000, false],
    ['have no counterpart', '.ax', 2000, '.a', 1000, false],
    ['have no time', '.ax', 0, '.ab', 1000, false],
  ])('a copy whose own writes %s', (_, copy, ownId, other, otherId, isYounger) => {
    expect(compareLogs(log(copy, 1, { x: ownId }), log(other, 1, { b: otherId }))).toMatchObject({
      isYounger,
    })
  })

  test('all entries after the logs have parted count, also beside an uncommitted one of another term', () => {
    expect(compareLogs(log('.axyz'), log('.ab|c'))?.writes).toBe(3)
  })

  test('an uncommitted entry that differs within one term is of another history', () => {
    const { entries, end } = log('.ax')
    const copy = { entries, end: { ...end, commit: 2 } }
    expect(['.ab', '.a--'].map((text) => compareLogs(copy, log(text), true)?.conflicts)).toEqual([
      true,
      false,
    ])
    expect(place(copy, log('.ab'))).toBe('behind')
  })

  test('a committed prefix is behind, whatever follows it uncommitted', () => {
    const entries = fc.stringMatching(/^[a-d.-]{0,12}$/)
    fc.assert(
      fc.property(entries, entries, entries, (shared, uncommitted, later) => {
        expect(place(log(`.${shared}|${uncommitted}`), log(`.${shared}${later}`))).toBe('behind')
      }),
    )
  })
})

describe('backups', () => {
  const backup = (clusterId: string, revision: number, ms: number, term?: number) => {
    const manifest = { clusterId, revision, term, takenAt: new Date(ms).toISOString() }
    return { host: 'h', path: `${clusterId}${revision}`, manifest } as Backup
  }
  const first = (id: string, beganMs: number) =>
    ({ id, clusterId: id[0], origin: 'first', beganMs }) as TimelineRecord
  const restore = (id: string, ms: number, replaces: string): TimelineRecord => ({
    ...first(id, ms),
    origin: 'restore',
    replaces,
  })

  test.each<[string, Backup[], TimelineRecord[], string[]]>([
    ['an unbroken history', [backup('a', 10, 1), backup('a', 100, 2)], [first('a', 1)], []],
    ['a revert', [backup('a', 10, 1), backup('a', 200, 2)], [], ['a200']],
    ['a reset that has caught up', [backup('a', 80, 1), backup('a', 5, 2)], [], ['a80']],
    ['the same, seen by its term', [backup('a', 20, 1, 4), backup('a', 30, 2, 2)], [], ['a20']],
    ['an accepted loss', [backup('a', 200, 1)], [restore('a-2', 2, 'a')], []],
    [
      'a loss after an accepted one',
      [backup('a', 900, 1), backup('a', 200, 3)],
      [restore('a-2', 2, 'a')],
      ['a200'],
    ],
    ['a new cluster', [backup('b', 50, 1), backup('a', 5, 2)], [first('b', 1), first('a', 2)], ['b50']],
    ['a recorded restore', [backup('b', 500, 1)], [first('b', 1), restore('a', 2, 'b')], []],
    ['a restore by a release without timelines', [backup('b', 50, 1)], [], []],
    [
      'another cluster with this name',
      [backup('a', 5, 1), backup('b', 500, 2)],
      [first('a', 1), first('b', 2)],
      [],
    ],
    [
      'a revert to before a restore',
      [backup('a', 5, 1), backup('b', 500, 3)],
      [first('a', 1), restore('b', 2, 'a')],
      ['b500'],
    ],
    ['a backup without writes', [backup('b', 1, 1)], [first('b', 1)], []],
  ])('%s', (_, backups, records, lost) => {
    const timelines = records.map((timeline) => ({ host: 'h', directory: '/', timeline }))
    const expected = expectedBackups({ backups, timelines }, served, () => true)
    expect(lostAmong(expected, served).map(({ path }) => path)).toEqual(lost)
  })

  const hashed = (kvHash: string, ms: number, compactRevision = 0): Backup => {
    const one = backup('a', 10, ms)
    return { ...one, manifest: { ...one.manifest, kvHash, compactRevision } }
  }

  test.each<[string, Backup[], TimelineRecord[], number[]]>([
    ['an unbroken history', [backup('a', 10, 1), backup('a', 20, 2)], [], [0, 0]],
    ['a revert', [backup('a', 10, 1), backup('a', 90, 2), backup('a', 20, 3)], [], [1, 1, 0]],
    ['two reverts', [backup('a', 90, 1), backup('a', 50, 2), backup('a', 20, 3)], [], [2, 1, 0]],
    ['a lower term', [backup('a', 20, 1, 4), backup('a', 30, 2, 2)], [], [1, 0]],
    ['other keys at the same revision', [hashed('aa', 1), hashed('bb', 2)], [], [1, 0]],
    ['a hash that a compaction has changed', [hashed('aa', 1), hashed('bb', 2, 5)], [], [0, 0]],
    ['a missing hash', [hashed('aa', 1), hashed('', 2)], [], [0, 0]],
    ['a recorded restore', [backup('a', 90, 1), backup('a', 20, 3)], [restore('a-2', 2, 'a')], [0, 0]],
    ['another cluster', [backup('b', 90, 1), backup('a', 20, 2)], [], [0, 0]],
  ])('the reversals since each backup, given %s', (_, backups, records, counts) => {
    const timelines = records.map((timeline) => ({ host: 'h', directory: '/', timeline }))
    const reversals = countReversals({ backups, timelines })
    expect(backups.map((one) => reversals.get(one))).toEqual(counts)
  })
})

test.each([
  [200, 0, 1],
  [100, 0, 0],
  [200, 2000, 0],
])('an observation of revision %i, in a timeline since %i, shows %i losses', (revision, sinceMs, count) => {
  const last = copyOf({ clusterId: 'a', revision }, { kind: 'member', at: new Date(1000).toISOString() })
  expect(lostObservation(last, served, sinceMs)).toHaveLength(count)
})

test('an observation with another cluster ID counts only while a member has that ID', () => {
  const last = copyOf({ clusterId: 'old', revision: 90 }, { kind: 'member', at: '2026-01-01T00:00:00Z' })
  const lostBeside = (clusterId: string) =>
    lostObservation(last, { clusterId: 'new', revision: 2 }, 0, [{ clusterId }])
  expect([lostBeside('old').length, lostBeside('new').length]).toEqual([1, 0])
})
