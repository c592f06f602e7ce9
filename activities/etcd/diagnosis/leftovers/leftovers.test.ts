import { expect, test } from '@jest/globals'
import { type LeftoverFacts, whyNeeded } from './judge.ts'
import { recogniser } from './recognise.ts'

const key = '019b6a3e-7c1d-7a52-9e0f-5d1c2b3a4f60'
const recognise = recogniser({
  workDir: '/w',
  versionsDir: '/opt/etcd',
  binDir: '/usr/bin',
  data: ['/var/lib/etcd', '/wal'],
  keys: ['/pki/peer.key'],
  files: ['/etc/etcd.env', '/m/api.yaml'],
})

test.each([
  ['/var/lib/etcd.quorate-KEY-20260101T000000Z', 'data'],
  ['/var/lib/etcd/.quorate-KEY', 'data'],
  ['/wal.quorate-KEY', 'data'],
  ['/var/lib/.quorate-before-force-KEY.etcd', 'data'],
  ['/var/lib/.quorate-restore-KEY', 'data'],
  ['/var/lib/etcd/.quorate.try-KEY', 'data'],
  ['/w/restore/KEY', 'snapshot'],
  ['/w/restore/KEY.h1.scratch', 'snapshot'],
  ['/w/backups/demo-survivor-h1-KEY.db', 'snapshot'],
  ['/w/backups/demo-survivor-h1-KEY.db.age', 'snapshot'],
  ['/w/restore/KEY.h1.demo.db.age', 'snapshot'],
  ['/w/restore/KEY.h1.sent', 'other'],
  ['/w/throwaway/KEY.tried.try.log', 'other'],
  ['/w/database_var_lib_etcd.quorate-KEY', 'other'],
  ['/pki/peer.key.quorate-KEY', 'key'],
  ['/pki/peer.key.quorate-new-KEY', 'key'],
  ['/pki/peer.key.quorate-KEY.none', 'config'],
  ['/m/.api.yaml.quorate-KEY', 'config'],
  ['/usr/bin/etcd.quorate-KEY', 'programs'],
  ['/opt/etcd/3.6.16.quorate-KEY-h1', 'programs'],
  ['/var/lib/etcd', undefined],
  ['/var/lib/etcd2.quorate-KEY', undefined],
  ['/var/lib/etcd.quorate-KEY-20260101T000000Z.mine', undefined],
  ['/etc/etcd.env.quorate-old', undefined],
  ['/etc/etcdxenv.quorate-KEY', undefined],
  ['/usr/bin/etcd.quorate-packaged', undefined],
  ['/w/backups/demo-20260101T000000Z-KEY.db', undefined],
  ['/w/restore/notes.txt', undefined],
])('%s is %s', (path, kind) => {
  const found = recognise(path.replace('KEY', key))
  expect([found?.kind, found?.run]).toEqual([kind, kind && key])
})

const live = { healthy: true, clusterId: 'c1', memberIds: ['m1'] }
const data = (
  host: string,
  clusterId: string,
  memberId: string,
  more: Partial<LeftoverFacts> = {},
): LeftoverFacts => ({
  host,
  kind: 'data',
  run: key,
  path: '/d',
  sizeBytes: 1,
  ageMs: 1,
  isScratch: false,
  isUsed: false,
  isIncomplete: false,
  isOfOpenRun: false,
  wasRemoved: false,
  holds: { path: '/d', log: '/d/wal', open: 'no', empty: false, identity: { clusterId, memberId } },
  ...more,
})
const upTo = (term: number, index: number) => ({ end: { term, index, commit: 0 } })

test.each<[string, LeftoverFacts[], (string | undefined)[]]>([
  ['the data of a member that has moved', [data('h1', 'c1', 'm1')], [undefined]],
  ['that of a member that the quorum removed', [data('h1', 'c1', 'm9', { wasRemoved: true })], [undefined]],
  ['that of a member that a recovery left behind', [data('h1', 'c1', 'm9')], ['last-copy']],
  ['that of an open run', [data('h1', 'c1', 'm1', { isOfOpenRun: true })], ['open-run']],
  [
    'a later term',
    [data('h1', 'c0', 'a', upTo(2, 90)), data('h2', 'c0', 'b', upTo(3, 80))],
    [undefined, 'last-copy'],
  ],
  [
    'equal logs',
    [data('h1', 'c0', 'a', upTo(2, 9)), data('h2', 'c0', 'b', upTo(2, 9))],
    ['last-copy', undefined],
  ],
  [
    'a shorter log of another history',
    [data('h1', 'c0', 'a', { ...upTo(2, 5), mayHaveOwnWrites: true }), data('h2', 'c0', 'b', upTo(2, 9))],
    ['last-copy', 'last-copy'],
  ],
  [
    'a log that was not read',
    [data('h1', 'c0', 'a'), data('h2', 'c0', 'b', upTo(2, 9))],
    ['last-copy', 'last-copy'],
  ],
  [
    'two recoveries',
    [data('h1', 'c0', 'a', upTo(2, 1)), data('h2', 'c0', 'b', { ...upTo(2, 9), run: 'other' })],
    ['last-copy', 'last-copy'],
  ],
  ['data without an identity', [data('h1', '', '', { holds: undefined })], ['unreadable']],
])('what is kept: %s', (_what, all, reasons) => {
  expect(all.map((one) => whyNeeded(one, all, live))).toEqual(reasons)
  expect(all.map((one) => whyNeeded(one, all, { ...live, healthy: false }))).not.toContain(undefined)
})
