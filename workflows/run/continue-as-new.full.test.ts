import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { type WorkflowHandle, WithStartWorkflowOperation } from '@temporalio/client'
import {
  always,
  forEach,
  group,
  program,
  rescuedBy,
  set,
  template,
  undoneBy,
  uses,
  wait,
} from '../../test/replay/build.ts'
import {
  endOf,
  failing,
  startTemporalWorld,
  statusOf,
  type TemporalWorld,
  untilStatus,
  untilWaiting,
} from '../../test/replay/temporal-world.ts'
import { decisionStatement } from '../../dsl/policy/signed.ts'
import { openSigningKey } from '../../client/signing.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import { searchAttributes } from '../../worker/monitoring/search-attributes.ts'
import type { RunResult, UpdateAnswer, UpdateArgument } from '../contract/run-api.ts'
import { campaignTest } from '../../test/support/breadth.ts'

/** Continue-as-new and search attributes, on a real Temporal server. */

let world: TemporalWorld
beforeAll(async () => {
  world = await startTemporalWorld('devServer')
})
afterAll(() => world.close())

const everyStep = { continueAfterEvents: 1 }
const stepsOf = (handle: WorkflowHandle): readonly string[] =>
  world.calls.filter(({ run }) => run.id === handle.workflowId).map(({ step }) => step)

test('a run that continues as new after every step behaves like one execution', async () => {
  world.offer(
    program(
      'chain',
      [
        uses('a', 'look'),
        set('s', { n: '${{ steps.a.n }}' }),
        forEach('e', 'inputs.list', [
          uses('b', 'do', { n: '${{ vars.n }}' }),
          wait('w', 20),
          set('t', { n: '${{ vars.n + 1 }}' }),
        ]),
      ],
      { outputs: { n: template('${{ vars.n }}') } },
    ),
    { list: ['x', 'y'] },
  )
  world.on('look', () => ({ n: 5 }))
  const handle = await world.start('chain', { memo: { ...everyStep, by: 'ada' } })
  const result: RunResult = await handle.result()
  expect(result.outputs).toEqual({ n: 7 })
  expect(stepsOf(handle)).toEqual(['a', 'e[x]/b', 'e[y]/b'])
  const keys = world.calls.filter(({ run }) => run.id === handle.workflowId).map(({ run }) => run.key)
  expect(new Set(keys).size).toBe(1)
  const { raw, memo } = await world.env.client.workflow.getHandle(handle.workflowId).describe()
  expect(raw.workflowExecutionInfo?.firstRunId).toBe(keys[0])
  expect(raw.workflowExecutionInfo?.execution?.runId).not.toBe(keys[0])
  expect(memo).toMatchObject({ by: 'ada' })
  const { view, startedMs, by } = await statusOf(world.env.client.workflow.getHandle(handle.workflowId))
  expect([by, startedMs]).toEqual(['ada', result.startedMs])
  expect(view.steps.every(({ status }) => status === 'done')).toBe(true)
})

campaignTest('so does a run with `rescue` and `always` steps', async () => {
  world.offer(
    program('mended', [
      always(
        rescuedBy(
          group('g', [uses('a', 'do.more'), uses('b', 'do')]),
          uses('r', 'look'),
          uses('s', 'do.more'),
        ),
        uses('y', 'undo'),
        group('h', [uses('x', 'look'), uses('w', 'do')]),
        uses('z', 'undo.more', { what: '${{ outcome }}' }),
      ),
      uses('last', 'look'),
    ]),
  )
  world.on('do', () => {
    throw failing('ActionError', 'no')
  })
  const handle = await world.start('mended', { memo: everyStep })
  await handle.result()
  expect(stepsOf(handle)).toEqual([
    'g/a',
    'g/b',
    'g/rescue/r',
    'g/rescue/s',
    'g/always/y',
    'g/always/h/x',
    'g/always/h/w',
    'g/always/z',
    'last',
  ])
  expect(world.calls.findLast(({ step }) => step === 'g/always/z')?.with).toEqual({ what: 'rescued' })
  world.on('do', () => ({}))
})

campaignTest('so does a rollback', async () => {
  world.offer(
    program('back', [
      undoneBy(uses('a', 'do.more'), uses('ua', 'undo')),
      undoneBy(uses('b', 'do.more'), uses('ub', 'undo'), uses('vb', 'undo.more')),
      uses('c', 'do'),
    ]),
  )
  world.on('do', () => {
    throw failing('ActionError', 'no')
  })
  const handle = await world.start('back', { memo: everyStep })
  const latest = world.env.client.workflow.getHandle(handle.workflowId)
  await untilWaiting(latest)
  await latest.executeUpdate('rollback')
  expect(await endOf(handle)).toMatchObject({
    type: 'RunRolledBack',
    details: [{ undone: ['do more', 'do more'] }],
  })
  expect(stepsOf(handle)).toEqual(['a', 'b', 'c', 'b/undo/ub', 'b/undo/vb', 'a/undo/ua'])
})

describe('a run with results that are too large for a new execution', () => {
  // Two of these exceed the limit even when compressed.
  const large = { text: randomBytes(1_200_000).toString('base64') }
  afterAll(() => {
    for (const action of ['look', 'do', 'do.more']) world.on(action, () => ({}))
  })
  const executionOf = async (id: string) => (await world.env.client.workflow.getHandle(id).describe()).runId

  test('stays in its execution', async () => {
    world.offer(
      program('much', [uses('a', 'look'), uses('b', 'look'), uses('c', 'do.more'), uses('d', 'do')]),
    )
    world.on('look', () => large)
    const executions: string[] = []
    world.on('do.more', async ({ run }) => ({ text: executions.push(await executionOf(run.id)) }))
    world.on('do', async ({ run }) => ({ text: executions.push(await executionOf(run.id)) }))
    const handle = await world.start('much', { memo: everyStep })
    await handle.result()
    expect(stepsOf(handle)).toEqual(['a', 'b', 'c', 'd'])
    expect(executions[0]).not.toBe(handle.firstExecutionRunId)
    expect(executions[1]).toBe(executions[0])
  })

  test('asks a person before its history is full, and can still be rolled back', async () => {
    world.offer(
      program('too-much', [
        undoneBy(uses('a', 'do.more'), uses('u', 'undo')),
        uses('b', 'look'),
        uses('c', 'do'),
      ]),
    )
    world.on('do.more', () => large)
    world.on('look', () => large)
    const handle = await world.start('too-much', { memo: { ...everyStep, fullAfterEvents: 1 } })
    const latest = world.env.client.workflow.getHandle(handle.workflowId)
    const { view } = await untilWaiting(latest)
    expect(view.waiting?.failure.message).toMatch(/^The results of this run exceed the 2 MiB/)
    await latest.executeUpdate('rollback')
    expect(await endOf(handle)).toMatchObject({ type: 'RunRolledBack', details: [{ undone: ['do more'] }] })
    expect(stepsOf(handle)).toEqual(['a', 'b', 'a/undo/u'])
  })
})

test('a large state is packed, without the outputs in loops that nothing reads', async () => {
  world.offer(
    program('packs', [
      forEach('e', 'inputs.list', [
        uses('unread', 'look'),
        uses('read', 'look.more'),
        uses('b', 'do.more', { size: '${{ size(steps.read.text) }}' }),
      ]),
    ]),
    { list: ['x', 'y', 'z'] },
  )
  world.on('look', () => ({ text: randomBytes(900_000).toString('base64') }))
  world.on('look.more', () => ({ text: 'a'.repeat(900_000) }))
  const handle = await world.start('packs', { memo: { ...everyStep, fullAfterEvents: 1 } })
  await handle.result()
  const sizes = world.calls.filter(({ run, step }) => run.id === handle.workflowId && step.endsWith('/b'))
  expect(sizes.map((call) => call.with['size'])).toEqual([900_000, 900_000, 900_000])
  for (const action of ['look', 'look.more']) world.on(action, () => ({}))
})

campaignTest(
  'a loop that waits for nothing ends its task after 200 steps, and counts all its steps',
  async () => {
    const list = Array.from({ length: 500 }, (_, index) => index)
    world.offer(program('paced', [forEach('e', 'inputs.list', [set('s', { n: '${{ item }}' })])]), { list })
    const handle = await world.start('paced')
    const result: RunResult = await handle.result()
    expect(result.steps.done).toBe(1001)
    expect((await statusOf(handle)).view.steps[1]).toMatchObject({ summary: '495 more items', folded: 495 })
    const { events } = await handle.fetchHistory()
    expect(events?.filter((event) => event.timerFiredEventAttributes)).toHaveLength(2)
  },
)

test('a client cannot start a run with a forged state', async () => {
  world.offer(program('honest', [uses('a', 'do.more')]))
  const forged = { loaded: {}, startedMs: 0, state: { results: {}, tried: {} } }
  const handle = await world.env.client.workflow.start('honest', {
    taskQueue: world.taskQueue,
    workflowId: 'honest',
    args: [{}, forged],
  })
  expect(((await handle.result()) as RunResult).hash).toBe('hash of honest')
})

test('runs can be searched by cluster, runbook, state and person once the server has the attributes', async () => {
  const known = searchAttributes(world.env.nativeConnection, { namespace: 'default', address: '' })
  expect(await known.known()).toBe(false)
  expect(await known.register()).toBeUndefined()
  expect(await known.register()).toBeUndefined()
  expect(await known.known()).toBe(true)
  world.attributes = true
  world.offer(program('found', [uses('a', 'do')], { cluster: template('demo') }))
  world.on('do', () => {
    throw failing('ActionError', 'no')
  })
  const handle = await world.start('found', { memo: { by: 'ada' } })
  await untilWaiting(handle)
  const query = 'QuorateCluster="demo" AND QuorateRunbook="found" AND QuorateBy="ada" AND QuorateState='
  await untilListed(`${query}"waiting"`, handle.workflowId)
  await handle.executeUpdate('abort')
  await endOf(handle)
  await untilListed(`${query}"aborted"`, handle.workflowId)
})

test('without the attributes, none are set', async () => {
  world.attributes = false
  world.offer(program('unfound', [uses('a', 'look')]))
  const handle = await world.start('unfound')
  await handle.result()
  const { events } = await handle.fetchHistory()
  expect(events?.some((event) => event.upsertWorkflowSearchAttributesEventAttributes)).toBe(false)
})

async function untilListed(query: string, id: string, timeoutMs = 10_000): Promise<void> {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    for await (const info of world.env.client.workflow.list({ query })) if (info.workflowId === id) return
    if (Date.now() > deadline) throw new Error(`Waited ${timeoutMs} ms for ${id} to be listed by ${query}.`)
    await new Promise((done) => setTimeout(done, 50))
  }
}

test('a paused run continues as new after it is resumed', async () => {
  world.offer(program('paused', [uses('a', 'do.more'), uses('b', 'do.more'), uses('c', 'do.more')]))
  world.on('do.more', async (_request, context) => {
    await context.sleep(200)
    return {}
  })
  const handle = await world.start('paused', { memo: everyStep })
  const latest = world.env.client.workflow.getHandle(handle.workflowId)
  await untilStatus(latest, 'the first step', ({ view }) => view.steps[0]?.status === 'running')
  await latest.executeUpdate('pause')
  await untilStatus(latest, 'the run to stop', ({ view }) => view.phase === 'paused')
  await latest.executeUpdate('resume')
  await handle.result()
  expect(stepsOf(handle)).toEqual(['a', 'b', 'c'])
})

describe('with signed decisions', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-signed-'))
  afterAll(() => rmSync(directory, { recursive: true }))
  const key = openSigningKey(join(directory, 'key.pem'), 'chat')
  const policy: Policy = {
    roles: {},
    decisions: {},
    unsigned: 'refuse',
    signers: { chat: { key: key.publicKey } },
  }

  test('a repeated decision counts once, also after the run continued as new', async () => {
    world.offer(program('signed', [uses('a', 'do'), uses('b', 'do')]), {}, { policy })
    let letGo: () => void = () => undefined
    world.on('do', async () => {
      await new Promise<void>((done) => (letGo = done))
      return {}
    })
    const handle = await world.start('signed', { memo: everyStep })
    const latest = world.env.client.workflow.getHandle(handle.workflowId)
    const running = (index: number) =>
      untilStatus(latest, 'a step to run', ({ view }) => view.steps[index]?.status === 'running')
    const run = { id: handle.workflowId, key: handle.firstExecutionRunId }
    const send = (decision: 'pause' | 'resume', argument: UpdateArgument): Promise<UpdateAnswer> =>
      latest.executeUpdate(decision, { args: [argument], updateId: `the ${decision}` })
    const signed = (decision: 'pause' | 'resume'): UpdateArgument => {
      const argument = { by: 'ada' }
      return {
        ...argument,
        signature: key.sign(decisionStatement({ run, decision, update: `the ${decision}`, argument })),
      }
    }

    await running(0)
    const pause = signed('pause')
    const first = await send('pause', pause)
    expect(await send('pause', pause)).toEqual(first)
    letGo()
    await untilStatus(latest, 'the run to stop', ({ view }) => view.phase === 'paused')
    await send('resume', signed('resume'))
    await running(1)
    expect((await latest.describe()).runId).not.toBe(handle.firstExecutionRunId)
    expect(await send('pause', pause)).toEqual({ message: 'This decision was already made: pause, by ada.' })
    expect((await statusOf(latest)).paused).toBeUndefined()
    letGo()
    await handle.result()
  })

  test('a decision before the policy is loaded has to wait for it', async () => {
    world.offer(program('early', [uses('a', 'look')]), {}, { policy })
    const startWorkflowOperation = new WithStartWorkflowOperation('early', {
      taskQueue: world.taskQueue,
      workflowId: 'early',
      workflowIdConflictPolicy: 'FAIL',
    })
    const early = world.env.client.workflow.executeUpdateWithStart('pause', { startWorkflowOperation })
    await expect(early).rejects.toMatchObject({
      cause: { message: expect.stringMatching(/^This run accepts only signed decisions/) },
    })
    await (await startWorkflowOperation.workflowHandle()).result()
  })
})

test('a step adds six events and 1.4 KB to the history', async () => {
  const costOf = async (count: number) => {
    const steps = Array.from({ length: count }, (_, index) => uses(`s${index}`, 'look'))
    world.offer(program(`steps-${count}`, steps))
    const handle = await world.start(`steps-${count}`)
    await handle.result()
    const { raw } = await handle.describe()
    const { historyLength, historySizeBytes } = raw.workflowExecutionInfo ?? {}
    return { events: Number(historyLength), bytes: Number(historySizeBytes) }
  }
  const [few, many] = [await costOf(5), await costOf(25)]
  expect((many.events - few.events) / 20).toBe(6)
  // The program is stored in the history once, at 300 bytes per step.
  expect((many.bytes - few.bytes) / 20).toBeLessThan(1400)
})
