import { expect, test } from '@jest/globals'
import {
  died,
  down,
  readable,
  type Sample,
  sampleSurvey,
  silent,
  wiped,
} from '../../../../test/support/samples/survey.ts'
import { noBackup } from '../../backup/snapshots/view.ts'
import { noPoint } from '../../backup/continuous/point.ts'
import { statusAnswer } from '../../access/client/answers.ts'
import type { ObservedHost } from '../../diagnosis/observe/observation.ts'
import type { RecoverySurvey } from './survey-view.ts'
import { dependsOnChanges, type Kept, reportRecovery } from './recovery-report.ts'

type Host = Partial<ObservedHost>

const backup = {
  ...noBackup,
  host: 'h9',
  path: '/b/x.db',
  clusterId: 'c1',
  revision: 40,
  takenAt: '2026-01-01T00:00:00Z',
}

/** Builds the recovery report for hosts h1, h2, …, each with one member. */
function judged(hosts: readonly Host[], kept: Partial<Kept> = {}, more: Sample = {}): RecoverySurvey {
  const named = <Value>(prefix: string, of: (host: Host) => Value) =>
    Object.fromEntries(hosts.map((host, at) => [`${prefix}${at + 1}`, of(host)]))
  const sample = {
    members: hosts.length,
    spares: 0,
    member: named('etcd-', () => down),
    host: named('h', (host) => host),
  }
  const { newestBackup = backup } = kept
  return reportRecovery(sampleSurvey({ ...sample, ...more }), {
    newestBackup,
    backups: [newestBackup],
    timeline: '',
    lineage: [newestBackup.clusterId],
    unreadHosts: [],
    differ: '',
    unknown: [],
    ...kept,
  })
}

const zeros = Object.fromEntries(
  ['dbSize', 'dbSizeInUse', 'dbSizeQuota', 'leader', 'raftAppliedIndex'].map((name) => [name, '0']),
)

/** A host where etcd is running without a leader. 193 is cluster ID c1 in decimal. */
const answering = (cluster = '193'): Host => ({
  open: 'yes',
  status: statusAnswer.parse({
    ...zeros,
    header: { cluster_id: cluster, member_id: '1', revision: '50' },
    version: '',
    storageVersion: '',
    raftIndex: '100',
    raftTerm: '2',
    errors: [],
    isLearner: false,
  }),
})

const data = readable()
const waiting: Host = { open: 'yes' }
const failing = (error: string, times = 1): Host => ({ ...data, ...died(error, 'stopped', times) })
const damaged = failing('walpb: crc mismatch')
const three = (host: Host) => [host, host, host]

test.each<[string, readonly Host[], RecoverySurvey['recommend'], string]>([
  ['enough members have their data', [data, data, silent], 'start', 'quorum-members-stopped'],
  ['one waits and one is stopped', [waiting, data, silent], 'start', 'quorum-members-stopped'],
  ['one of three is left', [data, silent, silent], 'survivor', 'quorum-data-lost'],
  ['the last one runs without a leader', [answering(), silent, silent], 'survivor', 'quorum-data-lost'],
  ['the last one waits for a quorum', [waiting, silent, silent], 'survivor', 'quorum-data-lost'],
  [
    'the backup is newer than the last one',
    [readable({ revision: 30 }), silent, silent],
    'snapshot',
    'quorum-data-lost',
  ],
  ['two are damaged', [answering(), damaged, damaged], 'survivor', 'quorum-data-lost'],
  ['all are damaged', three(damaged), 'snapshot', 'quorum-data-lost'],
  [
    'etcdutl rejects two databases',
    [data, ...three({ service: 'stopped', damage: 'No.' }).slice(1)],
    'survivor',
    'quorum-data-lost',
  ],
  ['only a backup is left', three(silent), 'snapshot', 'cluster-unreachable'],
  ['all run without a leader', three(answering()), 'none', 'quorum-members-disconnected'],
  ['all run and none answers', three(waiting), 'none', 'quorum-members-disconnected'],
  [
    'two need a repair',
    [data, failing('failed to verify flags'), failing('odd', 2)],
    'none',
    'quorum-needs-repair',
  ],
  [
    'a database could not be copied',
    [{ service: 'stopped', dataError: 'No room.' }, silent, silent],
    'none',
    'quorum-data-unknown',
  ],
])('the recommendation if %s', (_what, hosts, recommend, decision) => {
  const seen = judged(hosts)
  expect(seen).toMatchObject({ recommend, decision })
  expect(seen.mendFirst !== '').toBe(recommend === 'none')
})

test('nothing is recommended without data and backup, or while a majority runs unread', () => {
  expect(judged(three(wiped), { newestBackup: noBackup }).recommend).toBe('none')
  expect(judged(three(silent), {}, { quorum: { majorityRunsUnread: true } }).recommend).toBe('none')
})

test('the quorum is that of the membership, which may have more voters than the inventory', () => {
  const seen = judged([data, data, silent], {}, { etcd: { voters: 5, quorum: 3 }, quorum: { voters: 5 } })
  expect(seen).toMatchObject({
    recommend: 'survivor',
    whyIndexUnknown: expect.stringMatching(/missing from the inventory/),
  })
})

test.each<[string, readonly Host[], string]>([
  [
    'a later term goes before a higher index',
    [readable({ term: 3, index: 90 }), readable({ index: 200 })],
    'h1',
  ],
  ['of one term the higher index', [readable({ index: 99 }), readable({ index: 101 })], 'h2'],
  ['a spare is no member', [readable({ index: 1 }), { ...data, member: '' }], 'h1'],
  [
    'what cannot be read is no choice',
    [readable({ index: 1 }), { service: 'stopped', walEnd: data.walEnd }],
    'h1',
  ],
  [
    'data that etcd refuses comes last',
    [readable({ index: 1 }), failing('is out of range [lastIndex')],
    'h1',
  ],
  ['data of another cluster is no choice', [data, { ...readable({ index: 900 }), clusterId: 'other' }], 'h1'],
])('the survivor: %s', (_what, hosts, expected) => expect(judged(hosts).survivor.host).toBe(expected))

test.each<[string, readonly Host[], RegExp, RegExp]>([
  ['all data is gone', three(wiped), /No data/, /unknown\. The data on h1 and h2 and h3 is gone/],
  ['the others are wiped', [data, wiped, wiped], /unknown\. .* is gone/, /unknown \(at least 10/],
  [
    'the others cannot be reached',
    [data, silent, silent],
    /The number is unknown\. The data on h2 and h3 cannot be read/,
    /after revision 40, which was backed up at 2026-01-01T00:00:00Z\. The number is unknown \(at least 10 revisions up to the highest known revision \(50\)/,
  ],
  [
    'another log is longer',
    [readable({ term: 3, index: 90 }), readable({ index: 200 }), ...three(silent)],
    /after index 90 of term 3.*at least 110 entries in another member's log \(up to index 200\)/,
    /unknown/,
  ],
  ['two of three logs are read', [data, data, silent], /There are none\.$/, /That amounts to 10 revisions/],
  [
    'the members were killed',
    three(failing('odd')),
    /There are none\.$/,
    /at least 10 .* newer writes than the databases/,
  ],
  [
    'the end of the log may not be committed',
    three(readable({ commit: 98 })),
    /unknown\. The last 2 entries/,
    /at least 10/,
  ],
  [
    'one entry may not be committed, and one revision is newer than the backup',
    three(readable({ commit: 99, revision: 41 })),
    /The last entry in that log was not known to be committed, so etcd will discard it\./,
    /at least 1 revision up to/,
  ],
  [
    'another log has one more entry',
    [readable({ term: 3, index: 99 }), data, data],
    /1 entry in another member's log/,
    /10 revisions/,
  ],
])('the loss if %s', (_what, hosts, survivor, snapshot) => {
  const seen = judged(hosts)
  expect(seen.survivor.loses).toMatch(survivor)
  expect(seen.snapshot.loses).toMatch(snapshot)
})

test('the last revision of members that were stopped is known, although something prevents their start', () => {
  const blocked = { ...data, obstacles: [{ kind: 'config', breaks: true, text: 'It is gone.', script: '' }] }
  expect(judged(three(blocked))).toMatchObject({ whyRevisionUnknown: '', startable: [] })
})

test('hosts with unreadable data may have more', () =>
  expect(judged([{ service: 'stopped', damage: 'No.' }, silent, wiped]).unread).toEqual(['h1', 'h2']))

test('the loss with a backup of another cluster is unknown', () => {
  const { snapshot } = judged([data, silent, silent], { newestBackup: { ...backup, clusterId: 'former' } })
  expect(snapshot.loses).toMatch(
    /unknown\. The backup belongs to cluster former, but the data directories belong to c1/,
  )
})

test('without any data, the newest manifest shows the loss and why its backup is not used', () => {
  const cut = {
    ...backup,
    path: '/b/y.db',
    revision: 90,
    takenAt: '2026-01-02T00:00:00Z',
    why: 'it is cut off',
  }
  const foreign = {
    ...cut,
    path: '/b/z.db',
    state: 'unread' as const,
    clusterId: 'other',
    takenAt: '2026-01-01T12:00:00Z',
  }
  const same = { ...backup, path: '/b/same.db', state: 'unread' as const, takenAt: foreign.takenAt }
  const { knownRevision, rejected } = judged(three(wiped), { backups: [cut, foreign, same, backup] })
  expect(knownRevision).toBe(90)
  expect(rejected).toEqual([
    expect.stringMatching(/y\.db .* it is cut off/),
    expect.stringMatching(/z\.db .* cluster other/),
  ])
})

test.each<[string, Host, RegExp]>([
  ['serve', answering(), /quorate run etcd-replace-member -c demo -i member=etcd-1/],
  ['are stopped', data, /To keep the data on h2, h3, stop etcd on h1\./],
])('a member leads a cluster of its own, and the others %s', (_what, other, instead) => {
  const seen = judged([answering('7'), other, other], {}, { quorum: { lost: 'no', recoverable: false } })
  expect(seen).toMatchObject({ decision: '', recommend: 'none', instead: expect.stringMatching(instead) })
})

test('the summary names silent hosts of backups once, without their errors', () => {
  const { summary } = judged([silent], {
    unreadHosts: ['h1'],
    unknown: ['The backups on h1 are unknown: no route.'],
  })
  expect(summary).toMatch(/\nCould not check the backups on h1\. There may be a newer backup there/)
  expect(summary).not.toContain('no route')
})

const unread: Host = { service: 'stopped', walEnd: data.walEnd, dataError: 'No answer.' }
const deferred: Host = { ...unread, isDeferred: true }

test.each<[string, Host, RegExp]>([
  ['asks for no repair', deferred, /^The databases .* run etcd-inspect\.$/],
  ['does not hide a failed read', unread, /Fix that first/],
])('a database that is read after the question %s', (_what, other, because) => {
  expect(judged([deferred, other, answering()])).toMatchObject({
    partial: true,
    recommend: 'none',
    because: expect.stringMatching(because),
  })
})

test.each([
  ['between the snapshot and the end of the changes', 'there', 150, true],
  ['that has not been read', 'there', 0, true],
  ['at the snapshot', 'there', 100, false],
  ['at the end of the changes', 'there', 200, false],
  ['without data', 'none', 0, false],
] as const)('with a member %s, the choice depends on the changes', (_where, data, revision, depends) => {
  const [host] = judged([{}]).hosts
  const point = { ...noPoint, snapshotRevision: 100, revision: 200 }
  expect(dependsOnChanges(host ? [{ ...host, data, revision }] : [], point)).toBe(depends)
})
