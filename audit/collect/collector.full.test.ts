import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { until } from '../../test/support/until.ts'
import { forEach, program, template, uses } from '../../test/replay/build.ts'
import {
  failing,
  startTemporalWorld,
  type TemporalWorld,
  untilWaiting,
} from '../../test/replay/temporal-world.ts'
import type { Archive } from '../record/archive.ts'
import type { AuditEvent, EventName } from '../record/event.ts'
import { openSqliteStore } from '../record/sqlite.ts'
import type { Store } from '../record/store.ts'
import { seal } from '../verify/seal.ts'
import { openSealKey } from '../verify/seal-key.ts'
import { createCollector } from './collector.ts'
import { checkRetention } from './retention.ts'

/** Uses a real Temporal server. Checks that runs reach the audit log whatever their outcome. */

let world: TemporalWorld
let directory: string
beforeAll(async () => {
  world = await startTemporalWorld('devServer')
  directory = mkdtempSync(join(tmpdir(), 'quorate-collect-'))
})
afterAll(async () => {
  await world?.close()
  rmSync(directory, { recursive: true, force: true })
})

let store: Archive
let sealed: string[]
beforeEach(async () => {
  for (const action of ['look', 'do', 'undo']) world.on(action, () => ({}))
  store = openSqliteStore(join(directory, `${expect.getState().currentTestName?.length}-${Date.now()}.db`))
  sealed = []
})

const where = () => ({ client: world.env.client, namespace: 'default', taskQueue: world.taskQueue, store })

const collectorOf = (sealing = (run: string): Promise<void> => Promise.resolve(void sealed.push(run))) =>
  createCollector({ ...where(), seal: sealing, clean: secrets })

/** Waits until the run is collected. Temporal lists closed runs only after a delay. */
async function collected(workflow: string): Promise<void> {
  const collector = collectorOf()
  const found = async () => (await collector.pass()).runs.includes(workflow)
  await until(`${workflow} to be found`, found, 20_000, 100)
}

async function eventsOf(run: string): Promise<readonly AuditEvent[]> {
  const events: AuditEvent[] = []
  for await (const { event } of store.events(run)) events.push(event)
  return events
}

// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- narrows by the name
const only = <Name extends EventName>(events: readonly AuditEvent[], name: Name) =>
  events.filter((event): event is Extract<AuditEvent, { name: Name }> => event.name === name)

test('a finished run is recorded from its history, with the person and the outputs', async () => {
  world.offer(
    program('well', [uses('a', 'look'), uses('b', 'do')], { outputs: { n: template('${{ steps.a.n }}') } }),
    { host: 'h1' },
  )
  world.on('look', () => ({ n: 3 }))
  const handle = await world.start('well', { memo: { by: 'ada', reason: 'it was due' } })
  await handle.result()
  await collected(handle.workflowId)
  const run = handle.firstExecutionRunId
  expect(sealed).toContain(run)
  const events = await eventsOf(run)
  expect(events.map(({ name, seq }) => [seq, name])).toEqual([
    [1, 'run.began'],
    [2, 'record.incomplete'],
    [3, 'history.copied'],
    [4, 'run.ended'],
  ])
  // The simulated actions record nothing.
  expect(only(events, 'record.incomplete')[0]?.data).toEqual({ missing: 2 })
  const [began] = only(events, 'run.began')
  expect(began?.data).toMatchObject({
    runbook: 'well',
    by: 'ada',
    reason: 'it was due',
    inputs: { host: 'h1' },
  })
  const text = await store.blob(began?.data.program ?? '')
  expect(JSON.parse(Buffer.from(text ?? []).toString())).toMatchObject({ name: 'well' })
  expect(only(events, 'run.ended')[0]?.data).toMatchObject({ outcome: 'done', outputs: { n: 3 } })
})

test('copied histories equal those of the Temporal CLI, and a second pass adds nothing', async () => {
  world.offer(program('copied', [forEach('e', 'inputs.list', [uses('a', 'do')])]), { list: ['x', 'y', 'z'] })
  const handle = await world.start('copied', { memo: { continueAfterEvents: 12 } })
  await handle.result()
  await collected(handle.workflowId)
  const run = handle.firstExecutionRunId
  const before = await eventsOf(run)
  const [copied] = only(before, 'history.copied')
  const executions = copied?.data.executions ?? []
  expect(executions.length).toBeGreaterThan(1)
  expect(executions[0]?.runId).toBe(run)
  const { path } = await createBinaryFinder().temporal()
  for (const { runId, blob, events } of executions) {
    const ours: unknown = JSON.parse(gunzipSync((await store.blob(blob)) ?? new Uint8Array()).toString())
    const argv = ['workflow', 'show', '--workflow-id', handle.workflowId, '--run-id', runId]
    const printed = execFileSync(path, [...argv, '--output', 'json', '--address', world.env.address], {
      encoding: 'utf8',
    })
    const theirs: unknown = JSON.parse(printed)
    expect(ours).toEqual(theirs)
    expect(theirs).toMatchObject({ events: { length: events } })
  }
  await collected(handle.workflowId)
  expect(await eventsOf(run)).toEqual(before)
})

describe('a run with another outcome', () => {
  test('failed: has the message', async () => {
    world.offer(program('badly', [uses('a', 'do', {}, { onFailure: 'fail' })]))
    world.on('do', () => {
      throw failing('ActionError', 'the disk is full')
    })
    const handle = await world.start('badly')
    await handle.result().catch(() => undefined)
    await collected(handle.workflowId)
    const [ended] = only(await eventsOf(handle.firstExecutionRunId), 'run.ended')
    expect(ended?.data).toMatchObject({
      outcome: 'failed',
      message: expect.stringContaining('the disk is full'),
    })
  })

  test('terminated while waiting: has the person, the question and the decisions', async () => {
    world.offer(program('asks', [uses('a', 'do')]))
    world.on('do', () => {
      throw failing('ActionError', 'no')
    })
    const handle = await world.start('asks')
    await untilWaiting(handle)
    await handle.executeUpdate('pause', { args: [{ by: 'bo', comment: 'wait' }] })
    const recorded = () =>
      Promise.resolve(world.written.some((entry) => entry.kind === 'decision' && entry.by === 'bo'))
    await until('the decision to be written', recorded, 20_000, 50)
    await handle.terminate('it hurts')
    await collected(handle.workflowId)
    const events = await eventsOf(handle.firstExecutionRunId)
    expect(events.map(({ name }) => name)).toEqual([
      'run.began',
      'person.asked',
      'person.decided',
      'record.incomplete',
      'history.copied',
      'run.ended',
    ])
    const [ended] = only(events, 'run.ended')
    expect(ended?.data.outcome).toBe('terminated')
    expect(ended?.data.message).toMatch(/^Terminated in Temporal by .+ \(it hurts\)\. .*incomplete/)
  })

  test('cancelled: has the final state', async () => {
    world.offer(program('halts', [uses('a', 'do'), uses('b', 'do.more')]))
    world.on('do.more', () => {
      throw failing('ActionError', 'no')
    })
    const handle = await world.start('halts')
    await untilWaiting(handle)
    await handle.cancel()
    await handle.result().catch(() => undefined)
    await collected(handle.workflowId)
    const events = await eventsOf(handle.firstExecutionRunId)
    expect(only(events, 'run.cancelAsked')).toHaveLength(1)
    expect(only(events, 'run.ended')[0]?.data).toMatchObject({
      outcome: 'cancelled',
      message: expect.stringMatching(/.{20,}/),
    })
  })

  test('refused at its start: has the person and the inputs', async () => {
    world.offer(program('picky', [uses('a', 'do')]))
    const handle = await world.start('picky', { input: { bad: 1 }, memo: { by: 'cy' } })
    await handle.result().catch(() => undefined)
    await collected(handle.workflowId)
    const events = await eventsOf(handle.firstExecutionRunId)
    expect(events.map(({ name }) => name)).toEqual(['run.refused', 'history.copied', 'run.ended'])
    expect(events[0]?.data).toEqual({ runbook: 'picky', inputs: { bad: 1 }, by: 'cy' })
  })
})

test('a run that cannot be recorded delays no other and is retried', async () => {
  world.offer(program('stuck', [uses('a', 'do')]))
  const [first, second] = [await world.start('stuck'), await world.start('stuck')]
  await Promise.all([first.result(), second.result()])
  let away = true
  const collector = collectorOf((run) => {
    if (away && run === first.firstExecutionRunId) return Promise.reject(new Error('no room'))
    return Promise.resolve(void sealed.push(run))
  })
  const failing = async () => {
    const { failed } = await collector.pass()
    return failed.some(({ workflow, why }) => workflow === first.workflowId && why === 'no room')
  }
  await until('it to fail', failing, 20_000, 100)
  await until(
    'the other',
    async () => (await collector.pass()) && sealed.includes(second.firstExecutionRunId),
    20_000,
    100,
  )
  expect(sealed).not.toContain(first.firstExecutionRunId)
  away = false
  await collector.pass()
  expect(sealed).toContain(first.firstExecutionRunId)
})

test('a collector starts over when the audit log loses a run that it had sealed', async () => {
  world.offer(program('lost', [uses('a', 'do')]))
  const handle = await world.start('lost')
  await handle.result()
  const key = openSealKey(join(directory, 'seal.pem'))
  const current: Store = {
    ...store,
    append: (events) => store.append(events),
    putBlob: (content) => store.putBlob(content),
    events: (run) => store.events(run),
    checkpoints: (run) => store.checkpoints(run),
  }
  const sealing = async (run: string) => void (await seal(store, run, key))
  const collector = createCollector({ ...where(), store: current, seal: sealing, clean: secrets })
  const isAdded = async () => (await collector.pass()).runs.includes(handle.workflowId)
  await until('the run to be added', isAdded)
  store = openSqliteStore(join(directory, 'restored.db'))
  await until('the run to be added again', isAdded)
  expect(only(await eventsOf(handle.firstExecutionRunId), 'run.ended')).toHaveLength(1)
})

test('a warning names a run that Temporal will delete before it is on record', async () => {
  world.offer(program('old', [uses('a', 'do')]))
  const handle = await world.start('old')
  await handle.result()
  const late = (days: number) => checkRetention({ ...where(), nowMs: Date.now() + days * 86_400_000 })
  const { retentionMs } = await late(0)
  expect(retentionMs).toBeGreaterThan(0)
  const share = retentionMs / 86_400_000
  expect((await late(share * 0.7)).endangered).toBe(0)
  const seen = async () => (await late(share * 0.8)).endangered > 0
  await until('the list to show it', seen, 20_000, 100)
  expect((await late(share * 0.8)).warning).toMatch(
    /^Temporal deletes closed runs after .* It will delete .* in /,
  )
})
