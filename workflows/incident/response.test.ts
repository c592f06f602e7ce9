import { expect, test } from '@jest/globals'
import type { Alert } from '../../dsl/alerts/alert.ts'
import { type Diagnosis, diagnosisOf } from '../../views/diagnosis.ts'
import { type AlertSituation, outcomeKey, respondTo } from './response.ts'

const alert = (name: string): Alert => ({
  id: name,
  name,
  instance: '',
  summary: '',
  firedMs: 0,
  receivedMs: 0,
})
const database = (sizeBytes: number, quotaBytes = 100, worth = false) => [
  { member: 'a', sizeBytes, quotaBytes, worth },
]
const start = { runbook: 'etcd-start-members', inputs: { members: 'a' } }
const well: Diagnosis = {
  healthy: true,
  summary: 'well',
  state: '',
  advice: [],
  databases: database(10),
  revision: 9,
  findings: [],
}
const broken: Diagnosis = { ...well, healthy: false, advice: ['Repair it.'] }
const down: Diagnosis = { ...broken, cure: start }
const shrink = { runbook: 'etcd-maintenance', inputs: { keep: '0' } }
const tight: Diagnosis = {
  ...well,
  databases: database(89),
  findings: [{ code: 'database-near-quota', cures: [shrink] }],
}
const other = { runbook: 'other', inputs: {} }
const ruled = { target: { cluster: 'c', runbook: 'own' } }

test.each<[string, Diagnosis, readonly string[], Partial<AlertSituation>]>([
  ['etcd-start-members', down, ['etcdMembersDown'], {}],
  ['etcd-start-members', down, ['etcdHighFsyncDurations'], {}],
  ['person', broken, ['etcdMembersDown'], {}],
  ['person', down, ['etcdMembersDown'], { done: [start] }],
  ['etcd-start-members', down, ['etcdMembersDown'], { done: [{ runbook: 'etcd-recover', inputs: {} }] }],
  ['cured', well, ['etcdMembersDown'], { done: [start] }],
  ['resolved', well, [], {}],
  // The cluster's state, not its alerts, decides when an incident is over.
  ['etcd-start-members', down, [], {}],
  ['person', broken, [], { done: [start] }],
  ['etcd-start-members', down, ['BackupOld'], { ...ruled, done: [{ runbook: 'own', inputs: {} }] }],
  ['resolved', down, [], { followsAlerts: true }],
  ['cured', broken, [], { done: [start], followsAlerts: true }],
  ['person', down, ['etcdMembersDown'], { failed: [start] }],
  ['etcd-start-members', down, ['BackupOld'], { ...ruled, failed: [{ runbook: 'own', inputs: {} }] }],
  ['resolved', well, ['etcdMembersDown'], { failed: [start] }],
  // A remedy must resolve its finding.
  [
    'other',
    { ...down, findings: [{ code: 'c', cures: [start, other] }] },
    ['etcdMembersDown'],
    { done: [start] },
  ],
  ['etcd-maintenance', tight, ['etcdDatabaseQuotaLowSpace'], { done: [start] }],
  ['person', tight, ['etcdDatabaseQuotaLowSpace'], { done: [shrink] }],
  ['resolved', well, ['etcdMembersDown', 'etcdHighFsyncDurations'], { hadFault: true }],
  ['false', well, ['etcdNoLeader', 'etcdDatabaseQuotaLowSpace'], {}],
  ['false', well, ['etcdMembersDown'], ruled],
  ['nothingFound', well, ['etcdNoLeader', 'etcdHighFsyncDurations'], {}],
  ['nothingFound', well, ['etcdExcessiveDatabaseGrowth'], {}],
  ['nothingFound', { ...well, databases: database(10, 0) }, ['etcdDatabaseQuotaLowSpace'], {}],
  ['nothingFound', { ...well, databases: [] }, ['etcdDatabaseQuotaLowSpace'], {}],
  ['etcd-maintenance', { ...well, databases: database(66) }, ['etcdDatabaseQuotaLowSpace'], {}],
  [
    'etcd-maintenance',
    { ...well, databases: database(10, 100, true) },
    ['etcdDatabaseHighFragmentationRatio'],
    {},
  ],
  ['false', { ...well, databases: database(99) }, ['etcdNoLeader'], {}],
  ['own', well, ['BackupOld'], ruled],
  ['own', down, ['BackupOld'], ruled],
])('%s: case %#', (expected, seen, names, more) => {
  const found = respondTo(seen, { target: { cluster: 'c' }, alerts: names.map(alert), done: [], ...more })
  expect(
    found.kind === 'over' ? found.outcome : found.kind === 'cure' ? found.cures[0]?.runbook : found.kind,
  ).toBe(expected)
})

test('outcomes are compared by their code and unmeasured alerts, not by their wording', () => {
  const keyOf = (names: readonly string[], lines = ['Any wording.']) => {
    const found = respondTo(well, { target: { cluster: 'c' }, alerts: names.map(alert), done: [] })
    return outcomeKey(true, found.kind === 'over' ? { ...found, lines } : undefined)
  }
  expect(keyOf(['Slow', 'Busy'])).toBe(keyOf(['Busy', 'Slow', 'etcdNoLeader'], ['Other wording.']))
  expect(keyOf(['Slow', 'Busy'])).not.toBe(keyOf(['Slow']))
  expect(keyOf(['a', 'b', 'c', 'd'])).not.toBe(keyOf(['a', 'b', 'c', 'e']))
  expect(keyOf(['Slow'])).not.toBe(keyOf(['etcdNoLeader']))
  expect(keyOf(['etcdNoLeader'])).toBe(keyOf([]))
})

test.each([
  ['run', true, false, true],
  ['person', true, false, false],
  ['shell', false, false, false],
  ['none', false, false, false],
  ['none', true, true, false],
])('a survey whose next step is %s, with healthy members: %s', (kind, members, healthy, hasCure) => {
  const seen = diagnosisOf({
    etcd: { healthy: members },
    next: { kind, runbook: 'r', inputs: {} },
    advice: ['a'],
  })
  expect([seen.healthy, seen.cure !== undefined]).toEqual([healthy, hasCure])
})

test('another kind of cluster has problems, and no cure', () => {
  expect(diagnosisOf({ healthy: false, problems: ['b is down.'], members: [{ healthy: true }, {}] })).toEqual(
    {
      healthy: false,
      summary: '1 of 2 members are known to be healthy.',
      state: expect.any(String),
      advice: ['b is down.'],
      databases: [],
      revision: 0,
      findings: [],
    },
  )
})
