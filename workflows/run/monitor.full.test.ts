import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals'
import { setTimeout as sleep } from 'node:timers/promises'
import { ApplicationFailure, CancelledFailure } from '@temporalio/common'
import type { WorkflowHandle } from '@temporalio/client'
import { approve, program, template, undoneBy, uses } from '../../test/replay/build.ts'
import {
  endOf,
  failing,
  startTemporalWorld,
  statusOf,
  type TemporalWorld,
  untilCancelled,
  untilStatus,
  untilWaiting,
} from '../../test/replay/temporal-world.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import type { RunResult } from '../contract/run-api.ts'

/** The probe that runs alongside the steps of a run. */

let world: TemporalWorld
beforeAll(async () => {
  world = await startTemporalWorld('timeSkipping')
})
afterAll(() => world.close())
beforeEach(() => {
  world.onBeside(untilCancelled)
  for (const action of ['look', 'do', 'undo']) world.on(action, () => ({}))
})

const on = (name: string, steps: Parameters<typeof program>[1]): void =>
  world.offer(program(name, steps, { cluster: template(name) }))

/** Waits until the history of a run has a failed activity. */
async function untilFailed(handle: WorkflowHandle, timeoutMs = 15_000): Promise<void> {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    const { events } = await handle.fetchHistory()
    if (events?.some(({ activityTaskFailedEventAttributes: failed }) => failed)) return
    if (Date.now() > deadline) throw new Error(`No activity had failed after ${timeoutMs} ms.`)
    await sleep(20)
  }
}

/** Returns the probes of a run. */
const besideOf = ({ workflowId }: WorkflowHandle) => world.besides.filter(({ run }) => run.id === workflowId)

test('the result of a run has the availability', async () => {
  on('measured', [uses('a', 'do')])
  const handle = await world.start('measured', { memo: { probe: true } })
  const result: RunResult = await handle.result()
  expect(result.availability).toMatchObject({ cluster: 'measured', writes: { acknowledged: 1 } })
  expect((await statusOf(handle)).availability).toEqual(result.availability)
  expect(besideOf(handle)).toMatchObject([{ cluster: 'measured', probe: true, run: { cluster: 'measured' } }])
})

test('no probe runs by default, and `watch` alone measures nothing', async () => {
  on('plain', [uses('a', 'do')])
  const plain = await world.start('plain')
  expect(((await plain.result()) as RunResult).availability).toBeUndefined()
  expect(besideOf(plain)).toEqual([])
  const watched = await world.start('plain', { memo: { watch: true } })
  expect(((await watched.result()) as RunResult).availability).toBeUndefined()
  expect(besideOf(watched)).toMatchObject([{ probe: false }])
})

test('the inventory can ask for a probe, and the memo can turn it off', async () => {
  world.offer(program('wished', [uses('a', 'do')], { cluster: template('wished') }), {}, { probe: true })
  const handle = await world.start('wished')
  expect(((await handle.result()) as RunResult).availability).toMatchObject({ writes: { acknowledged: 1 } })
  const without = await world.start('wished', { memo: { probe: false } })
  expect(((await without.result()) as RunResult).availability).toBeUndefined()
})

test('the failure of a run has the availability', async () => {
  on('back', [undoneBy(uses('a', 'do.more'), uses('u', 'undo')), uses('b', 'do')])
  world.on('do', () => {
    throw failing('ActionError', 'no')
  })
  const handle = await world.start('back', { memo: { probe: true } })
  await untilWaiting(handle)
  await handle.executeUpdate('rollback')
  expect(await endOf(handle)).toMatchObject({
    type: 'RunRolledBack',
    details: [{ step: 'b', availability: { writes: { acknowledged: 1 } } }],
  })
})

test('a cancel ends the probe', async () => {
  on('cancelled', [uses('a', 'do'), uses('b', 'do')])
  world.on('do', () => {
    throw failing('ActionError', 'no')
  })
  const handle = await world.start('cancelled', { memo: { probe: true } })
  await untilWaiting(handle)
  await handle.cancel()
  expect(await endOf(handle)).toBeInstanceOf(CancelledFailure)
  expect((await statusOf(handle)).availability).toMatchObject({ writes: { acknowledged: 1 } })
})

test('the figures are kept when a run continues as new', async () => {
  on('chain', [uses('a', 'do'), uses('b', 'do'), uses('c', 'do')])
  const handle = await world.start('chain', { memo: { probe: true, continueAfterEvents: 1 } })
  const result: RunResult = await handle.result()
  const started = besideOf(handle)
  expect(started.length).toBeGreaterThan(1)
  expect(result.availability?.writes.acknowledged).toBe(started.length)
})

test('a pause is kept if it comes while the run continues as new', async () => {
  on('paused', [uses('a', 'do'), uses('b', 'do')])
  const latest = world.env.client.workflow.getHandle('paused-run')
  world.onBeside(async (request, context) => {
    const measured = await untilCancelled(request, context)
    // The first probe ends because the run continues as new. An update sent now must not be lost with the old
    // execution.
    if (request.before === undefined) await latest.executeUpdate('pause', { args: [{ by: 'ada' }] })
    return measured
  })
  const handle = await world.start('paused', {
    id: 'paused-run',
    memo: { probe: true, continueAfterEvents: 1 },
  })
  const { paused } = await untilStatus(latest, 'the run to stop', ({ view }) => view.phase === 'paused')
  expect(paused).toMatchObject({ by: 'ada' })
  await latest.executeUpdate('resume')
  const result: RunResult = await handle.result()
  expect(result.availability?.writes.acknowledged).toBeGreaterThan(1)
})

test('a run continues if the probe fails, and shows the reason', async () => {
  on('broken', [uses('a', 'do'), approve('ok', 'Go on?')])
  world.onBeside(() => Promise.reject(ApplicationFailure.nonRetryable('no such thing')))
  const handle = await world.start('broken', { memo: { probe: true } })
  await untilWaiting(handle)
  // Unlike a real server, the time-skipping one loses the task of a run that cancels an activity as it fails.
  await untilFailed(handle)
  await handle.executeUpdate('approve')
  const result: RunResult = await handle.result()
  expect(result.steps.done).toBe(2)
  expect(result.availability).toMatchObject({ stopped: 'the probe failed: no such thing' })
})

test('without a cluster nothing is measured, and the result says why', async () => {
  world.offer(program('nowhere', [uses('a', 'do')]))
  const handle = await world.start('nowhere', { memo: { probe: true } })
  const result: RunResult = await handle.result()
  expect(result.availability?.stopped).toMatch(/^this runbook has no top-level `cluster`/)
  expect(besideOf(handle)).toEqual([])
})

test.each<[string, Readonly<Record<string, string>>, string | undefined]>([
  ['one cluster', { from: 'demo' }, 'demo'],
  ['the same cluster twice', { from: 'demo', to: 'demo' }, 'demo'],
  ['two clusters', { from: 'demo', to: 'other' }, undefined],
])('a runbook with %s among its inputs, and none at its top', async (_what, inputs, measured) => {
  const cluster: InputSpec = { type: 'cluster', description: '', required: false }
  world.offer(program('given', [uses('a', 'look')], { inputs: { from: cluster, to: cluster } }), {
    ...inputs,
    name: 'x',
  })
  const handle = await world.start('given', { memo: { probe: true } })
  await handle.result()
  expect(besideOf(handle).map((request) => request.cluster)).toEqual(measured === undefined ? [] : [measured])
})

test('the status has the members that a step has read', async () => {
  on('seen', [uses('a', 'look')])
  const member = {
    name: 'etcd-1',
    host: 'h1',
    reachable: true,
    serves: 'yes',
    healthy: true,
    why: '',
    isLeader: true,
    isLearner: false,
    version: '3.6.16',
    lag: 0,
  }
  world.on('look', () => ({ healthy: true, members: [{ ...member, raftIndex: 7 }] }))
  const handle = await world.start('seen')
  await handle.result()
  const { sight } = await statusOf(handle)
  expect(sight?.members).toEqual([member])
})
