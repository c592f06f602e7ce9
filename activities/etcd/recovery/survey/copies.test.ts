import { describe, expect, test } from '@jest/globals'
import { fc } from '../../../../test/support/properties.ts'
import { logOf } from '../../../../test/support/samples/log.ts'
import { backupAt, repositoryOf, survivorOn } from '../../../../test/support/samples/recovery.ts'
import { down, readable, type Sample, sampleSurvey, wiped } from '../../../../test/support/samples/survey.ts'
import { type ClusterHistory, copyOf, noHistory, type PlacedCopy } from '../../backup/history/copy.ts'
import type { TimelineRecord } from '../../backup/snapshots/timeline.ts'
import { compareCopies, type Examined, findStranded, type HashEvidence } from './compare-copies.ts'
import { type BackupCopy, type Copy, placeOf, type SurvivorCopy } from './copy.ts'
import { identifyCluster, standingAmong, standingInLineage } from './standing.ts'

/** A member's data with the given log; see `logOf`. */
function logged(host: string, text: string, more: Partial<SurvivorCopy> = {}): Examined {
  const segment = logOf(text)
  return {
    segment,
    copy: survivorOn(host, 1 + text.replace(/\W/g, '').length, { log: segment.end, ...more }),
  }
}

const member = (host: string, revision: number, more?: Partial<SurvivorCopy>): Examined => ({
  copy: survivorOn(host, revision, more),
})
const backup = (revision: number, more?: Partial<BackupCopy>, reversals = 0): Examined => ({
  copy: backupAt(revision, more),
  reversals,
})
const historyOf = (...copies: (Partial<PlacedCopy> & Pick<PlacedCopy, 'kind'>)[]): ClusterHistory => ({
  ...noHistory,
  served: copyOf({ clusterId: 'c1' }, { kind: 'member', host: 'h1' }),
  copies: copies.map((one) => copyOf({ clusterId: 'c1' }, one)),
})
const lostBackup = { kind: 'backup', path: '/b1', lost: true } as const
const oldPath = '/d.quorate-run-20260101T000000Z'
const aside = { path: oldPath, aside: { log: '' } }

describe('compareCopies', () => {
  const hash = (isSame: boolean): { hashes: HashEvidence[] } => ({
    hashes: [{ places: ['h1', 'h9:/b1'], isSame }],
  })
  const restored = { ...member('h1', 900, { clusterId: 'c2' }), ancestry: new Map([['c1', 50]]) }

  test.each<[string, Examined, Examined, string, { hashes?: HashEvidence[]; history?: ClusterHistory }]>([
    ['a log and its prefix', logged('h1', '.abc'), logged('h2', '.ab'), 'contains lacks', {}],
    ['two logs that have parted', logged('h1', '.abc'), logged('h2', '.ax'), 'lacks lacks', {}],
    [
      'a log whose end a restore would drop',
      logged('h1', '.a|bc'),
      logged('h2', '.ab'),
      'lacks contains',
      {},
    ],
    [
      'data that was never written to',
      member('h1', 50),
      member('h2', 1, { clusterId: 'c2' }),
      'contains -',
      {},
    ],
    ['two cluster IDs', member('h1', 50), member('h2', 40, { clusterId: 'c2' }), '- -', {}],
    ['a member and a backup', member('h1', 50), backup(40), 'related related', {}],
    ['the same with different hashes', member('h1', 50), backup(40), 'lacks lacks', hash(false)],
    ['a backup from before a reversal', member('h1', 50), backup(40, {}, 1), '- -', {}],
    ['the same with equal hashes', member('h1', 50), backup(40, {}, 1), 'related related', hash(true)],
    ['the backup of a forced stop', member('h1', 50), backup(40, { isOfStop: true }), '- -', {}],
    ['backups of one history', backup(50, { path: '/b2' }), backup(40), 'related related', {}],
    ['backups with a reversal between them', backup(50, { path: '/b2' }), backup(40, {}, 1), '- -', {}],
    ['a lost backup', member('h1', 50), backup(40), 'lacks -', { history: historyOf(lostBackup) }],
    [
      'a backup that may be lost',
      member('h1', 50),
      backup(40),
      '- -',
      { history: historyOf({ ...lostBackup, isUnproven: true }) },
    ],
    ['a restored cluster and its source', restored, backup(50, { timeline: 'c1' }), 'contains -', {}],
    ['a restored cluster and what it gave up', restored, backup(51, { timeline: 'c1' }), '- -', {}],
  ])('%s', (_, one, other, verdicts, { hashes, history = historyOf() }) => {
    const [first, second] = compareCopies([one, other], history, hashes)
    const both = [first?.versus[placeOf(other.copy)], second?.versus[placeOf(one.copy)]]
    expect(both.map((verdict) => verdict ?? '-').join(' ')).toBe(verdicts)
  })

  test('copies that have parted get the keys of their own writes', () => {
    expect(compareCopies([logged('h1', '.abc'), logged('h2', '.ax')], historyOf())).toMatchObject([
      { ownWrites: 2, latestKeys: ['"c"', '"b"'] },
      { ownWrites: 1, latestKeys: ['"x"'] },
    ])
  })

  test('a log contains another only if it has all of its writes', () => {
    const writes = fc.stringMatching(/^[ab]{1,5}$/)
    fc.assert(
      fc.property(writes, writes, (mine, theirs) => {
        const [one] = compareCopies([logged('h1', `.${mine}`), logged('h2', `.${theirs}`)], historyOf())
        expect(one?.versus).toEqual({ h2: mine.startsWith(theirs) ? 'contains' : 'lacks' })
      }),
    )
  })
})

describe('standing', () => {
  const beganMs = Date.UTC(2026, 5, 1)
  const restore = (more: Partial<TimelineRecord> = {}) =>
    ({
      id: 'c2',
      clusterId: 'c2',
      origin: 'restore',
      replaces: 'c1',
      parent: 'c1',
      revision: 50,
      beganMs,
      ...more,
    }) as TimelineRecord
  const outage: Sample = { member: { 'etcd-1': down, 'etcd-2': down, 'etcd-3': down } }
  const around = (sample: Sample, records: TimelineRecord[] = [], clusterId = 'c1') => ({
    seen: sampleSurvey(sample),
    found: repositoryOf(records, clusterId),
    clusterId,
  })
  const restoredHost = { ...readable({ term: 1 }), clusterId: 'c2' }

  test.each<[string, Sample, TimelineRecord[], string]>([
    ['the members', outage, [], 'c1'],
    ['no data', { ...outage, host: { h1: wiped, h2: wiped, h3: wiped } }, [], ''],
    ['a restore that never served', { ...outage, host: { h1: restoredHost, h2: restoredHost } }, [], 'c1'],
    ['a recorded restore', { ...outage, host: { h1: restoredHost, h2: restoredHost } }, [restore()], 'c2'],
    ['only data from before a restore', outage, [restore()], 'c2'],
    ['the same while that data serves', {}, [restore()], 'c1'],
  ])('the cluster to recover, given %s', (_, sample, records, id) => {
    expect(identifyCluster(sampleSurvey(sample), repositoryOf(records))).toBe(id)
  })

  test.each<[string, Partial<SurvivorCopy>, TimelineRecord[], string, Copy['standing']]>([
    ['data in place', {}, [], 'c1', 'candidate'],
    ['a directory of the cluster', aside, [], 'c1', 'candidate'],
    ['a directory of an unknown cluster', { ...aside, clusterId: 'c7' }, [], 'c1', 'unused'],
    ['a host that a restore left out', {}, [restore()], 'c2', 'given-up'],
    ['a directory that a restore moved aside', aside, [restore()], 'c2', 'given-up'],
    ['the source of that restore', aside, [restore({ source: `h1:${oldPath}` })], 'c2', 'candidate'],
    ['a directory on another host', aside, [restore({ source: `h2:${oldPath}` })], 'c2', 'given-up'],
    [
      'a directory from before a restore that kept the ID',
      aside,
      [restore({ id: 'c1-2', clusterId: 'c1' })],
      'c1',
      'given-up',
    ],
    [
      'a member whose loss was accepted',
      {},
      [restore({ id: 'c1-2', clusterId: 'c1', givenUp: ['h1/a1'] })],
      'c1',
      'given-up',
    ],
  ])('in the lineage: %s', (_, more, records, clusterId, standing) => {
    expect(standingInLineage(survivorOn('h1', 50, more), around(outage, records, clusterId))).toBe(standing)
  })

  const neverLed = member('h2', 50, { clusterId: 'c2', log: { term: 1, index: 3, commit: 3 } })
  const lostMember = { kind: 'member', host: 'h2', lost: true } as const
  const serving = (...copies: Parameters<typeof historyOf>): Sample => ({ history: historyOf(...copies) })

  test.each<[string, Examined, Sample, Copy['standing']]>([
    ['a member in an outage', logged('h2', '.a'), outage, 'candidate'],
    ['a backup in an outage', backup(2), outage, 'candidate'],
    ['restored data that never served', neverLed, outage, 'unfinished'],
    ['a directory that is ahead of the members', logged('h2', '.abc', aside), outage, 'candidate'],
    ['a directory that the cluster has gone on without', logged('h2', '.a', aside), outage, 'unused'],
    [
      'a directory that was given up',
      logged('h2', '.abc', { ...aside, standing: 'given-up' }),
      outage,
      'given-up',
    ],
    ['a follower of a serving cluster', logged('h2', '.a'), serving(), 'served'],
    ['a backup of a serving cluster', backup(2), serving(), 'served'],
    ['a backup that it has lost', backup(90), serving(lostBackup), 'candidate'],
    ['a member whose writes it has lost', logged('h2', '.xyz'), serving(lostMember), 'candidate'],
    [
      'a member of a temporary history',
      logged('h2', '.xyz'),
      serving({ ...lostMember, superseded: true }),
      'unused',
    ],
    ['a member that has parted without a loss', logged('h2', '.xyz'), serving(), 'unused'],
  ])('among the copies: %s', (_, one, sample, standing) => {
    expect(standingAmong(one, [logged('h1', '.ab'), one], around(sample))).toBe(standing)
  })
})

test.each<[string, ReturnType<typeof logOf>[], boolean]>([
  ['has writes beyond every other', [logOf('.a'), logOf('.ab')], true],
  ['is contained in another', [logOf('.a'), logOf('.abcd')], false],
  ['ends before another begins', [logOf('.a'), logOf('xyz', 90)], false],
])('the log of a damaged database %s', (_what, logs, isStranded) => {
  const damaged = { host: 'h1', clusterId: 'c1', segment: logOf('.abc') }
  const others = logs.map((segment, at) => ({ segment, copy: survivorOn(`h${at + 2}`, 1) }))
  expect(findStranded([damaged as never], others)).toEqual(isStranded ? ['h1'] : [])
})

test('the log of a damaged database may have writes if its entries begin after every other log', () => {
  const damaged = { host: 'h1', clusterId: 'c1', segment: logOf('..', 90) }
  expect(findStranded([damaged as never], [logged('h2', '.a')])).toEqual(['h1'])
})
