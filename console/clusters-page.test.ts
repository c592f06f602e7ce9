import { afterEach, beforeEach, expect, test } from '@jest/globals'
import type { Archive } from '../audit/record/archive.ts'
import { html, markupText } from '../audit/report/markup.ts'
import { queryOf } from '../audit/site/request.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'
import { inspection, type Story } from '../test/support/samples/record.ts'
import { sampleLog, type SampleRun } from '../test/support/samples/runs.ts'
import { clusterPage } from './cluster-page.ts'
import { statusOf } from './cluster-status.ts'
import { clustersPage } from './clusters-page.ts'
import { readStoredState, runsConsidered } from './observation.ts'
import { currentVerdict } from './readiness.ts'
import type { Visit } from './visit.ts'

let log: ReturnType<typeof sampleLog>
beforeEach(() => void (log = sampleLog()))
afterEach(() => log.close())

const nowMs = Date.now()
const ago = (seconds: number) => nowMs - seconds * 1000
const iso = (seconds: number) => new Date(ago(seconds)).toISOString()
const clusterNamed = (name: string) => ({ name, members: {}, spares: [] }) as unknown as Cluster
const run = (runbook: string, seconds: number, outcome: SampleRun['outcome'] = 'done') => ({
  runbook,
  atMs: ago(seconds),
  steps: { any: {} },
  outcome,
})
const ranges = [
  { from: iso(900), until: iso(600) },
  { from: iso(400), until: iso(400) },
  { from: iso(300), until: iso(9) },
]
const backups = {
  timelines: [{ id: 't1', state: 'current', members: [], restore: null, ranges }],
  unknown: [] as string[],
}
const judged = (answer: string) => ({
  backupVerdict: {
    ...{ answer, summary: '', at: iso(0), lossMs: 9000, problems: [], needs: [], destinations: [] },
    restorable: { host: 'h4', path: '/b', takenAt: iso(300), revision: 5, until: iso(9) },
  },
})
const drill = (seconds: number, outcome?: SampleRun['outcome']) => ({
  ...run('etcd-backup-drill', seconds, outcome),
  steps: { 'snapshot.distribute': {} },
})
const check = (seconds: number, healthy = true, answer = 'yes'): SampleRun => ({
  ...run('etcd-inspect', seconds),
  steps: {
    'etcd.survey': {
      etcd: {
        ...(inspection({ a: { host: 'h1' } }) as object),
        healthy,
        quorumLives: healthy ? 'yes' : 'no',
      },
      next: { kind: 'none' },
      ...judged(answer),
    },
    'backup.timelines': backups,
  },
})
const saw = (runbook: string, outcome: SampleRun['outcome'], steps: SampleRun['steps'], stops = false) => ({
  ...run(runbook, 3, outcome),
  steps: steps ?? {},
  more: (story: Story) => {
    const stop = { action: 'service.stop', step: 'stop' }
    if (stops) story.tell('action.begun', stop, { effect: 'disrupt', with: { cluster: 'demo' }, undo: false })
  },
})
const lost = { 'recover.survey': { lost: true, hosts: [{ host: 'h1', member: 'a', reachable: false }] } }
const well = { 'etcd.inspect': inspection({ a: { host: 'h1' } }) }
const visitOf = (names: string[]) =>
  ({
    store: log.store,
    inventory: { clusters: Object.fromEntries(names.map((name) => [name, clusterNamed(name)])) },
    fields: queryOf(new URLSearchParams()),
    files: { programs: async () => new Map() },
    connection: { taskQueue: 'quorate', ask: async () => [] },
    may: (_ability: string, { clusters }: { clusters?: string[] }) => !clusters?.includes('secret'),
    require: () => undefined,
  }) as unknown as Visit

test.each<[string, string | undefined, SampleRun[]]>([
  ['unchecked', undefined, []],
  ['healthy', 'yes', [check(5)]],
  ['healthy', 'yes', [check(9), run('etcd-recover', 3, 'planned'), run('etcd-inspect', 2, 'open')]],
  ['healthy', 'yes', [check(9), run('etcd-backup-drill', 3)]],
  ['wasHealthy', 'yes', [check(25), run('etcd-backup-drill', 1e7)]],
  ['outdated', undefined, [check(1e5)]],
  ['runFailed', 'yes', [check(9), run('etcd-migrate-node', 3, 'failed')]],
  ['runFailed', 'yes', [check(9), saw('etcd-rolling-restart', 'cancelled', well, true)]],
  ['outdated', 'yes', [check(9), saw('etcd-stop-cluster', 'done', well, true)]],
  ['quorumLost', 'yes', [check(9), saw('etcd-recover', 'aborted', lost, true)]],
  ['quorumLost', undefined, [saw('etcd-recover', 'failed', lost)]],
  ['quorumLost', 'yes', [check(9), saw('etcd-recover', 'open', lost, true)]],
  ['healthy', 'yes', [check(9), saw('etcd-recover', 'open', { ...lost, ...well })]],
  ['afterRun', 'yes', [check(9, false), saw('etcd-recover', 'done', { ...lost, ...well })]],
  ['afterRun', 'yes', [check(9, false), saw('etcd-recover', 'failed', { ...lost, ...well })]],
  ['healthy', 'yes', [{ ...saw('etcd-recover', 'failed', lost), atMs: ago(30) }, check(5)]],
  ['outdated', 'yes', [check(9, false), run('etcd-recover', 3)]],
  ['quorumLost', 'yes', [check(9, false), run('etcd-recover', 3, 'failed')]],
  ['quorumLost', 'yes', [check(9), { ...check(5, false), runbook: 'quorateIncident' }]],
  ['backupFailed', 'yes', [check(9), run('etcd-backup', 3, 'failed')]],
  ['drillFailed', undefined, [check(9), drill(30), drill(3, 'rolledBack')]],
  // This drill never read a backup.
  ['healthy', 'yes', [check(9), drill(30), run('etcd-backup-drill', 3, 'failed')]],
  [
    'backupInDoubt',
    'doubt',
    [check(9), { ...run('etcd-backup-drill', 3, 'failed'), steps: { 'backup.list': judged('doubt') } }],
  ],
  [
    'healthy',
    'yes',
    [check(9, true, 'no'), { ...run('etcd-backup', 3), steps: { 'backup.list': judged('yes') } }],
  ],
  ['noBackup', 'no', [check(5, true, 'no')]],
])('status %s and readiness %s (%#)', async (status, readiness, runs) => {
  for (const one of runs) await log.add(one)
  const cluster = clusterNamed('demo')
  const state = await readStoredState(log.store, cluster, await log.store.recentRuns(runsConsidered))
  expect([statusOf(cluster, state, [], nowMs), currentVerdict(state, nowMs)?.answer]).toEqual([
    status,
    readiness,
  ])
})

test('200 clusters are on one page, trouble first, with ages and without a request for a check', async () => {
  const names = Array.from({ length: 200 }, (_, index) => `c${index}`)
  await Promise.all(names.map((cluster) => log.add({ ...check(600, cluster !== 'c150'), cluster })))
  const page = markupText(html`${(await clustersPage(visitOf([...names, 'secret']))).content}`)
  const shown = [...page.matchAll(/href="\/clusters\/(\w+)"/g)].map(([, name]) => name)
  expect([shown.length, shown[0], page.match(/>1\d min ago</g)?.length]).toEqual([200, 'c150', 200])
  expect(page).not.toMatch(/data-stale|good/)
})

test('the overview verifies only the runs that it shows, once, in one snapshot', async () => {
  for (const seconds of [500, 400, 300, 200, 100])
    for (const one of [
      run('etcd-migrate-node', seconds + 30),
      run('etcd-backup', seconds + 20),
      drill(seconds + 10),
      check(seconds),
    ])
      await log.add(one)
  let [snapshots, verified] = [0, 0]
  const snapshot = async () => {
    snapshots++
    const view = (await log.store.snapshot?.()) as Archive
    return { ...view, eventRows: (key: string) => (verified++, view.eventRows(key)) }
  }
  const visit = { ...visitOf(['demo']), store: { ...log.store, snapshot } }
  await clustersPage(visit)
  expect([snapshots, verified]).toEqual([1, 3])
  await clustersPage(visit)
  expect([snapshots, verified]).toEqual([2, 3])
})

test("a recovery's own backup is the newest, and a cluster that needs no attention has an empty cell", async () => {
  await log.add(check(600))
  await log.add(saw('etcd-recover', 'done', { ...well, 'etcd.backup': { takenAt: iso(200) } }))
  await log.add({ ...check(600), cluster: 'calm' })
  const page = markupText(html`${(await clustersPage(visitOf(['demo', 'calm']))).content}`)
  expect(page).toContain(`Last recorded backup:"><time title="${iso(200).slice(0, 19).replace('T', ' ')}`)
  expect(page).toContain('data-of="Attention:"></td>')
})

test('every link on the axis is a restorable time, and each range has one', async () => {
  await log.add(check(5))
  const page = markupText(html`${(await clusterPage(visitOf(['demo']), 'demo')).content}`)
  const times = [...page.matchAll(/input\.time=([^"&]+)/g)].map(([, time = '']) =>
    Date.parse(decodeURIComponent(time)),
  )
  const places = times.map((ms) =>
    ranges.findIndex(({ from, until }) => Date.parse(from) <= ms && ms <= Date.parse(until)),
  )
  expect(new Set(places)).toEqual(new Set([0, 1, 2]))
})

test('a check that no worker answers is shown, and is not started again', async () => {
  await log.add(check(100))
  const answers = [[{ id: 'etcd-inspect-demo-abc', runbook: 'etcd-inspect', startedMs: ago(40) }], []]
  const visit = { ...visitOf(['demo']), connection: { ask: async () => answers.shift() } } as unknown as Visit
  const page = markupText(html`${(await clusterPage(visit, 'demo')).content}`)
  expect(page).toContain('/live/etcd-inspect-demo-abc')
  expect(page).not.toMatch(/data-stale|good/)
})

test.each([
  [60, true],
  [2, false],
])('a run that started %d s ago is named as a possible cause of an outage: %s', async (seconds, isNamed) => {
  await log.add(check(5, false))
  const answers = [
    [{ id: 'r', runbook: 'etcd-readdress', cluster: 'demo', open: true, startedMs: ago(seconds) }],
    [],
  ]
  const visit = { ...visitOf(['demo']), connection: { ask: async () => answers.shift() } } as unknown as Visit
  const page = markupText(html`${(await clusterPage(visit, 'demo')).content}`)
  expect([page.includes('Quorum lost'), page.includes('etcd-readdress was running')]).toEqual([true, isNamed])
})
