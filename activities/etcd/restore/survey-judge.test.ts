import { expect, test } from '@jest/globals'
import { noBackup } from '../backup/view.ts'
import { judgeLog } from '../managers/exit-cause.ts'
import { placeMembers } from './plan.ts'
import { judgeLastEnd } from './survey-host.ts'
import { judgeSurvey } from './survey-judge.ts'
import type { HostView, RecoverySurvey } from './survey-view.ts'

const host = (name: string, over: Partial<HostView> = {}): HostView => ({
  host: name,
  member: `m-${name}`,
  reachable: true,
  why: '',
  service: 'stopped',
  answers: false,
  data: 'there',
  open: false,
  readable: true,
  owner: 'etcd:etcd',
  path: '/d',
  memberId: name,
  clusterId: 'c',
  term: 2,
  index: 100,
  commit: 100,
  revision: 50,
  totalKey: 1,
  hash: '',
  dbSizeBytes: 1,
  etcdVersion: '3.6.16',
  aside: [],
  lastEnd: 'stopped',
  failure: '',
  certificatesEnded: [],
  leaderLostAt: '',
  ...over,
})
const gone = (name: string): HostView =>
  host(name, {
    reachable: false,
    readable: false,
    data: 'unknown',
    clusterId: '',
    memberId: '',
    term: 0,
    index: 0,
    revision: 0,
    why: `${name} cannot be asked`,
  })
const backup = {
  ...noBackup,
  host: 'h4',
  path: '/b/x.db',
  clusterId: 'c',
  revision: 40,
  takenAt: '2026-01-01T00:00:00Z',
}

interface Circumstances {
  readonly backup?: typeof backup
  readonly lost?: boolean
  readonly voters?: number
  readonly waiting?: readonly string[]
  readonly majorityRunsUnread?: boolean
}

function judged(hosts: readonly HostView[], over: Circumstances = {}): RecoverySurvey {
  const newestBackup = over.backup ?? noBackup
  const { lost = true, majorityRunsUnread = false } = over
  return judgeSurvey({
    lost,
    majorityRunsUnread,
    waiting: over.waiting ?? [],
    ...(over.voters !== undefined && { voters: over.voters }),
    verdict: lost ? 'yes' : 'no',
    why: lost ? 'Nobody leads.' : 'm-a leads.',
    hosts,
    newestBackup,
    differ: '',
    unknown: [],
    backups: over.backup ? [over.backup] : [],
  })
}

test('the quorum is that of the membership, which may have more voters than the inventory', () => {
  expect(judged([host('a'), host('b'), gone('c')], { voters: 4 }).recommend).toBe('survivor')
  expect(judged([host('a'), host('b'), gone('c')], { voters: 5 }).whyIndexUnknown).toMatch(/inventory lacks/)
})

test('if enough members have their data, starting them is enough', () => {
  const seen = judged([host('a'), host('b'), gone('c')])
  expect(seen.recommend).toBe('start')
  expect(seen.because).toMatch(/a, b have their data, and 2 of 3 members make a quorum/)
})

test('a start that would finish an interrupted restore says what it loses', () => {
  const restored = (name: string) => host(name, { term: 1, aside: ['/d.old'] })
  expect(judged([restored('a'), restored('b'), gone('c')]).because).toMatch(
    /restore that did not finish.*LOSES.*\/d\.old on a; \/d\.old on b/,
  )
  const served = (name: string) => host(name, { aside: ['/d.old'] })
  expect(judged([served('a'), served('b'), gone('c')]).because).toMatch(/nothing is lost/)
})

test('with one of three members left, the possible loss of the others is reported', () => {
  const seen = judged([host('a'), gone('b'), gone('c')], { backup })
  expect(seen).toMatchObject({ recommend: 'survivor', knownRevision: 50, unreachable: ['b', 'c'] })
  expect(seen.survivor).toMatchObject({ possible: true, host: 'a', revision: 50 })
  expect(seen.survivor.loses).toMatch(/Their number is unknown\. The data of b and c cannot be read/)
  expect(seen.snapshot.loses).toMatch(
    /after revision 40, taken at 2026-01-01T00:00:00Z\. Their number is unknown, at least 10 revisions up to the highest known one \(50\)/,
  )
})

test.each<[string, readonly HostView[], string]>([
  [
    'a later term goes before a higher index',
    [host('a', { term: 3, index: 90 }), host('b', { index: 200 })],
    'a',
  ],
  ['of one term the higher index', [host('a', { index: 99 }), host('b', { index: 101 })], 'b'],
  ['a spare is no member', [host('a', { index: 1 }), host('b', { member: '', index: 500 })], 'a'],
  [
    'what cannot be read is no choice',
    [host('a', { index: 1 }), host('b', { readable: false, index: 500 })],
    'a',
  ],
  [
    'data of another cluster is no choice',
    [host('a'), host('x', { clusterId: 'other', index: 900 }), host('y', { member: '' })],
    'a',
  ],
])('the survivor: %s', (_what, hosts, expected) => {
  expect(judged(hosts).survivor.host).toBe(expected)
})

test('the missing log entries of the best survivor are counted', () => {
  const seen = judged([
    host('a', { term: 3, index: 90 }),
    host('b', { index: 200 }),
    gone('c'),
    gone('d'),
    gone('e'),
  ])
  expect(seen.survivor.loses).toMatch(
    /after index 90 of term 3.*at least 110 entries of another log \(up to index 200\)/,
  )
})

test('a backup that is newer than all remaining data is recommended', () => {
  const newer = { ...backup, revision: 60 }
  expect(judged([host('a'), gone('b'), gone('c')], { backup: newer }).recommend).toBe('snapshot')
})

test('a member without a leader is a survivor, and better than an older backup', () => {
  const running = host('a', { readable: false, answers: true, why: 'etcd runs on a.' })
  const seen = judged([running, gone('b'), gone('c')], { backup })
  expect(seen).toMatchObject({ recommend: 'survivor', survivor: { possible: true, host: 'a', revision: 50 } })
})

test('unreadable data is reported as a possible further loss', () => {
  const broken = host('b', {
    readable: false,
    revision: 0,
    index: 0,
    why: 'The database in /d on b cannot be read.',
  })
  const seen = judged([broken, gone('c'), host('d', { data: 'none', revision: 0, index: 0 })], { backup })
  expect(seen.unread).toEqual(['b', 'c'])
  expect(seen.snapshot.loses).toMatch(
    / The data of b and c cannot be read, and that of d is gone, so nobody can know/,
  )
})

test('the loss with a backup of another cluster is unknown', () => {
  const other = { ...backup, clusterId: 'former' }
  const { snapshot } = judged([host('a'), gone('b'), gone('c')], { backup: other })
  expect(snapshot.loses).toMatch(
    /Their number is unknown\. The backup belongs to cluster former, and the data directories to c/,
  )
})

test('without any data, the newest manifest shows the loss and why its backup is not used', () => {
  const empty = ['a', 'b', 'c'].map((name) =>
    host(name, { data: 'none', readable: false, clusterId: '', term: 0, index: 0, revision: 0 }),
  )
  const cut = { ...backup, path: '/b/y.db', revision: 90, takenAt: '2026-01-02T00:00:00Z' }
  const broken = { ...cut, state: 'broken' as const, why: 'there is no /b/y.db of 9 bytes on h4' }
  const foreign = { ...cut, path: '/b/z.db', state: 'unread' as const, clusterId: 'other', revision: 999 }
  const { knownRevision, snapshot } = judgeSurvey({
    lost: true,
    verdict: 'yes',
    majorityRunsUnread: false,
    why: 'Nobody leads.',
    hosts: empty,
    newestBackup: backup,
    differ: '',
    unknown: [],
    backups: [broken, { ...foreign, takenAt: '2026-01-01T12:00:00Z' }, backup],
  })
  expect(knownRevision).toBe(90)
  expect(snapshot.loses).toMatch(
    /^The writes after revision 40, .* unknown, at least 50 revisions up to the highest known one \(90\)/,
  )
  expect(snapshot.loses).toMatch(
    /\/b\/y\.db on h4, taken at .* with revision 90, cannot be used: there is no/,
  )
  expect(snapshot.loses).toMatch(/\/b\/z\.db on h4, .* cannot be used: it belongs to cluster other\.$/)
})

test.each<[string, readonly HostView[], { backup?: typeof backup; lost?: boolean }, string, RegExp]>([
  ['nothing is left', [gone('a'), gone('b'), gone('c')], {}, 'none', /Neither a data directory/],
  [
    'only a backup is left',
    [gone('a'), gone('b'), gone('c')],
    { backup },
    'snapshot',
    /No data directory can be used/,
  ],
  ['the quorum lives', [host('a'), host('b')], { lost: false }, 'none', /The quorum is not lost: m-a leads/],
])('%s', (_what, hosts, over, recommend, because) => {
  const seen = judged(hosts, over)
  expect(seen.recommend).toBe(recommend)
  expect(seen.because).toMatch(because)
})

test.each<[string, readonly string[], readonly string[], readonly string[], readonly string[]]>([
  ['all answer', [], ['h4'], ['m1:h1', 'm2:h2', 'm3:h3'], []],
  ['one is dead, a spare takes its place', ['h2'], ['h4'], ['m1:h1', 'm2:h4', 'm3:h3'], []],
  ['a dead spare takes nobody’s place', ['h2', 'h4'], ['h4'], ['m1:h1', 'm3:h3'], ['m2']],
  ['all are dead and there is one spare', ['h1', 'h2', 'h3'], ['h4'], ['m1:h4'], ['m2', 'm3']],
])('seats: %s', (_what, unreachable, spares, expected, left) => {
  const planned = placeMembers({ members: { m1: 'h1', m2: 'h2', m3: 'h3' }, spares }, unreachable)
  expect(planned.seats.map(({ member, host: on }) => `${member}:${on}`)).toEqual(expected)
  expect(planned.left).toEqual(left)
})

test.each([
  ['all', ['a', 'b', 'c'], /^The certificates of a, b, c have expired.* etcd-renew-certificates\.$/],
  ['a majority', ['a', 'c'], /^The certificates of a, c have expired/],
  ['one', ['b'], /^$/],
])('certificates of %s have expired', (_who, ended, mendFirst) => {
  const hosts = ['a', 'b', 'c'].map((name) =>
    host(name, { certificatesEnded: ended.includes(name) ? ['/pki/peer.crt'] : [] }),
  )
  expect(judged(hosts).mendFirst).toMatch(mendFirst)
})

const wiped = (name: string) =>
  host(name, { data: 'none', readable: false, clusterId: '', term: 0, index: 0, revision: 0 })
const silent = (name: string) =>
  host(name, { open: true, readable: false, term: 0, index: 0, revision: 0, lastEnd: 'unknown' })
const answering = (name: string, over: Partial<HostView> = {}) =>
  host(name, { answers: true, open: true, readable: false, ...over })
const failing = (name: string, lastEnd: HostView['lastEnd']) =>
  host(name, { lastEnd, failure: 'It said no.' })

test.each<[string, readonly HostView[], RegExp, RegExp]>([
  ['all data is gone', ['a', 'b', 'c'].map(wiped), /No data/, /unknown\. The data of a and b and c is gone/],
  [
    'the others are wiped',
    [host('a'), wiped('b'), wiped('c')],
    /unknown\. .* is gone/,
    /unknown, at least 10/,
  ],
  [
    'two of three logs are read',
    [host('a'), host('b'), gone('c')],
    /There are none\.$/,
    /These are 10 revisions/,
  ],
  [
    'the members were killed',
    ['a', 'b', 'c'].map((name) => host(name, { lastEnd: 'unknown' })),
    /There are none\.$/,
    /unknown, at least 10 .* later writes than the databases/,
  ],
  [
    'the end of the log may not be committed',
    ['a', 'b', 'c'].map((name) => host(name, { commit: 98 })),
    /unknown\. The last 2 entries/,
    /unknown, at least 10/,
  ],
])('the loss if %s', (_what, hosts, survivor, snapshot) => {
  const seen = judged(hosts, { backup })
  expect(seen.survivor.loses).toMatch(survivor)
  expect(seen.snapshot.loses).toMatch(snapshot)
})

test.each<[string, readonly HostView[], Circumstances, RecoverySurvey['recommend'], RegExp]>([
  [
    'all run and none tells its state',
    ['a', 'b', 'c'].map(silent),
    { majorityRunsUnread: true },
    'survivor',
    /may be the newest/,
  ],
  [
    'all run and wait for each other',
    ['a', 'b', 'c'].map(silent),
    { majorityRunsUnread: true, waiting: ['a', 'b', 'c'] },
    'none',
    /Nothing has to be restored/,
  ],
  [
    'a majority runs, and its data is unknown',
    ['a', 'b', 'c'].map(gone),
    { majorityRunsUnread: true },
    'none',
    /Stop etcd there/,
  ],
  [
    'the last one waits for a quorum',
    [silent('a'), gone('b'), gone('c')],
    {},
    'survivor',
    /may be the newest/,
  ],
  ['one waits and one is stopped', [silent('a'), host('b'), gone('c')], {}, 'start', /way=survivor/],
  [
    'two are damaged',
    [answering('a'), failing('b', 'damaged'), failing('c', 'damaged')],
    {},
    'survivor',
    /fail again\. On b: It said no\..*way=survivor/,
  ],
  ['all are damaged', ['a', 'b', 'c'].map((name) => failing(name, 'damaged')), {}, 'snapshot', /fail again/],
  [
    'two crash at each start',
    [failing('a', 'failed'), failing('b', 'failed'), host('c')],
    {},
    'survivor',
    /The data of c /,
  ],
  [
    'two need a repair',
    [host('a'), failing('b', 'repair'), failing('c', 'repair')],
    {},
    'none',
    /repair that, then .*way=start/,
  ],
  ['all answer without a leader', ['a', 'b', 'c'].map((name) => answering(name)), {}, 'none', /peer ports/],
])('the recommendation if %s', (_what, hosts, over, recommend, because) => {
  expect(judged(hosts, { backup, ...over })).toMatchObject({
    recommend,
    because: expect.stringMatching(because),
  })
})

test.each<[string, readonly HostView[], RegExp]>([
  ['serve', [answering('b'), answering('c')], /Replace m-a with etcd-replace-member\.$/],
  ['are stopped', [host('b'), host('c')], /If it is that on b, c, stop etcd on a\./],
])('a member leads a cluster of its own, and the others %s', (_what, others, instead) => {
  expect(judged([answering('a', { clusterId: 'x' }), ...others], { lost: false }).instead).toMatch(instead)
})

const fatal = (error: string) => `{"level":"fatal","msg":"discovery failed","error":"${error}"}`

test.each<[string, number | undefined, HostView['lastEnd']]>([
  ['', undefined, 'unknown'],
  [fatal('walpb: crc mismatch'), undefined, 'damaged'],
  [fatal('open db: permission denied'), undefined, 'repair'],
  [fatal('no space left on device'), 1000, 'repair'],
  [fatal('no space left on device'), undefined, 'repair'],
  [fatal('no space left on device'), 2 ** 30, 'unknown'],
  [fatal('never seen before'), undefined, 'unknown'],
  [`${fatal('never seen before')}\n${fatal('never seen before')}`, undefined, 'failed'],
])('the last end by the log %s, with %s bytes free', (log, freeBytes, lastEnd) => {
  expect(judgeLastEnd(judgeLog(log), freeBytes).lastEnd).toBe(lastEnd)
})

test('the summary names silent places of backups once, and says that they may have a newer one', () => {
  const unknown = ['/a', '/b'].map((directory) => `The backups in ${directory} on c are unknown: no route.`)
  const found = {
    lost: true,
    verdict: 'yes',
    why: '',
    majorityRunsUnread: false,
    differ: '',
    unknown,
  } as const
  const { summary } = judgeSurvey({ ...found, hosts: [gone('c')], backups: [backup], newestBackup: backup })
  expect(summary).toMatch(/\nThe backups on c are unknown\.\nA newer backup may lie there, or in your kit/)
  expect(summary).not.toContain('no route')
})
