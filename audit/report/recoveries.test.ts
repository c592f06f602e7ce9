import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { sampleLog, type SampleRun } from '../../test/support/samples/runs.ts'
import type { RunAdmitted } from '../record/event.ts'
import { readReport } from './build.ts'
import { listRecoveries } from './recoveries.ts'
import { flagsOf, lossCell, outageCell, type RecoveryRow } from './recovery-row.ts'

let log: ReturnType<typeof sampleLog>
beforeEach(() => void (log = sampleLog()))
afterEach(() => log.close())

const at = (seconds: number) => Date.UTC(2026, 5, 1) + seconds * 1000
const restart = { 'service.startTogether': {}, 'etcd.probe.write': {} }
const recovery = (data = 'there'): SampleRun => ({
  runbook: 'etcd-recover',
  atMs: at(0),
  steps: {
    'recover.survey': {
      lost: true,
      verdict: 'yes',
      hosts: [{ host: 'h1', member: 'a', reachable: true, service: 'stopped', data }],
    },
    ...restart,
  },
})
const saw = (quorumLives: string, seconds: number, more?: Partial<SampleRun>): SampleRun => ({
  runbook: 'etcd-inspect',
  atMs: at(seconds),
  steps: { 'etcd.survey': { etcd: { quorumLives } } },
  ...more,
})
const stop = { runbook: 'etcd-stop-cluster', atMs: at(-9000), steps: { 'service.stopTogether': {} } }

async function listed(...runs: SampleRun[]) {
  for (const run of runs) await log.add(run)
  return (await listRecoveries(log.store, {}, log.trust)).recoveries
}

test.each<[string, SampleRun[], number | null, number | null]>([
  ['nothing', [], null, null],
  [
    'an incident that is still open',
    [saw('no', -9000, { runbook: 'quorateIncident', outcome: 'open' })],
    9000,
    null,
  ],
  ['a series of inspections', [saw('yes', -7000), saw('no', -6000), saw('no', -3000)], 6000, 7003],
  ['an earlier outage', [saw('no', -300), saw('yes', -200), saw('no', -100)], 100, 203],
  ['an old outage that someone may have repaired', [saw('no', -9000)], null, null],
  ['an inspection without an answer', [saw('unknown', -100)], null, null],
  ['another cluster', [saw('no', -100, { cluster: 'other' })], null, null],
  ['a later outage', [saw('no', 100)], null, null],
  ['a stop that has ended', [stop, saw('yes', -200)], null, 203],
])('the outage, given %s', async (_what, runs, least, most) => {
  expect(await listed(...runs, recovery())).toMatchObject([
    {
      kind: 'quorum-lost',
      planned: false,
      outageLeastMs: least && least * 1000,
      outageMostMs: most && most * 1000,
    },
  ])
})

test('starting a cluster after a planned stop is planned work, and its outage begins with the stop', async () => {
  expect(await listed(stop, saw('no', -50), recovery())).toMatchObject([
    { kind: 'stop', planned: true, outageMs: 9_003_000, outageBasis: 'stop', lostCount: 0 },
  ])
})

test('a start that may have lost writes has no count', async () => {
  const decision = {
    ...{ quorate: 'recovery/1', situation: 'down', givenUp: [], members: {}, leases: 'valid' },
    source: { kind: 'start', hosts: ['h1'] },
    loss: { kind: 'unknown', why: 'A restore did not finish.' },
  }
  expect(
    await listed({ ...recovery(), more: (story) => story.tell('recovery.decided', {}, { decision }) }),
  ).toMatchObject([{ lostCount: null, lostExact: false, lostEvidence: 'A restore did not finish.' }])
})

test('data that disappears during a planned stop is not planned', async () => {
  expect(await listed(stop, recovery('none'))).toMatchObject([{ kind: 'quorum-lost', planned: false }])
})

test.each<[Partial<SampleRun>, object]>([
  [
    { steps: { 'keys.stage': { overwritten: { count: 2 } }, 'keys.put': { done: 7 } } },
    { kind: 'keys', restoredKeys: 7, lostCount: 2, outageMs: null },
  ],
  [{ steps: { 'keys.undo': { done: 7 } } }, { kind: 'keys-undone' }],
  [{ quorum: 'lost', steps: { 'dir.restore': {} } }, { kind: 'data-put-back' }],
  [{ quorum: 'lost', steps: { 'etcd.quorum.check': { lost: true }, ...restart } }, { kind: 'quorum-lost' }],
])('a custom runbook is listed by what it did, whatever its later versions do: %j', async (run, row) => {
  const later = Array.from({ length: 21 }, (_, index) => ({ runbook: 'mine', atMs: at(10 + index) }))
  expect(await listed({ runbook: 'mine', atMs: at(0), ...run }, ...later)).toMatchObject([row])
})

test('a row has the reason and the summary, and a name matches in any case', async () => {
  await log.add({
    ...recovery(),
    began: { by: 'Émile@laptop', reason: 'INC-7' },
    outputs: { summary: 'demo is back.' },
  })
  for (const person of ['émile', 'ÉMILE@Laptop'])
    expect((await listRecoveries(log.store, { person }, log.trust)).recoveries).toMatchObject([
      { integrity: 'intact', reason: 'INC-7', summary: 'demo is back.' },
    ])
  expect((await listRecoveries(log.store, { person: 'mile' })).recoveries).toEqual([])
})

test.each(['open', 'failed', 'planned'] as const)('a plan that is %s is no recovery', async (outcome) => {
  const admitted = { kind: 'plan', by: 'ada' } as RunAdmitted
  expect(
    await listed(
      { ...recovery(), outcome, id: 'plan-etcd-recover-demo' },
      { ...recovery(), outcome, more: (story) => story.tell('run.admitted', {}, admitted) },
    ),
  ).toEqual([])
})

test('figures that rely on a run without a seal are flagged', async () => {
  const [row] = await listed(saw('no', -100, { outcome: 'open' }), recovery())
  expect(row && flagsOf(row).map(({ word }) => word)).toEqual(['evidence not verified'])
})

test('emergency access and overrides are flagged', async () => {
  const [row] = await listed({
    ...recovery(),
    more(story) {
      const entry = {
        kind: 'decision',
        at: '',
        decision: 'approve',
        outcome: 'accepted',
        by: 'ada',
        emergency: true,
      }
      story.tell('person.decided', {}, { entry })
      story.tell('guard.overridden', {}, { guard: 'health', refusal: '', by: 'ada', comment: '', reason: '' })
    },
  })
  expect(row).toMatchObject({ emergency: true, overrides: ['health'], modified: false })
  expect(row && flagsOf(row).map(({ word }) => word)).toEqual(['emergency', 'override'])
  expect((await readReport(log.store, row?.run ?? ''))?.typedInputs).toEqual({ soak: '5s' })
})

test.each<[Partial<RecoveryRow>, string, string]>([
  [{}, 'unknown', 'unknown'],
  [{ outageMs: 265_000, outageBasis: 'log', lostCount: 0 }, '4 min 25 s', 'none'],
  [{ outageMs: 65_000, outageBasis: 'observation', lostCount: 263 }, '≥ 1 min 05 s', '≥ 263 revisions'],
  [{ lostFrom: '2026-06-01T00:00:00Z', lostUntil: '2026-06-01T00:01:17Z' }, 'unknown', '≤ 1 min 18 s'],
])('a cell holds one figure: %j', (figures, outage, loss) => {
  const row = { outageMs: null, lostCount: null, ...figures } as RecoveryRow
  expect([outageCell(row), lossCell(row)]).toEqual([outage, loss])
})

test('a failed attempt neither counts the outage twice nor claims that nothing was lost', async () => {
  const steps = { 'recover.survey': recovery().steps?.['recover.survey'] ?? null }
  expect(
    await listed(saw('no', -200), { ...recovery(), atMs: at(-100), steps, outcome: 'failed' }, recovery()),
  ).toMatchObject([
    { outageMs: 200_000, lostCount: 0 },
    { outageMs: null, outageLeastMs: 100_000, lostCount: null },
  ])
})
