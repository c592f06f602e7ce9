import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { WorkflowHandle } from '@temporalio/client'
import { approve, program, undoneBy, uses } from '../../test/replay/build.ts'
import {
  endOf,
  failing,
  startTemporalWorld,
  statusOf,
  type TemporalWorld,
  untilStatus,
  untilWaiting,
} from '../../test/replay/temporal-world.ts'
import type { UpdateName } from '../contract/ports.ts'
import type { RunEvidence, UpdateArgument } from '../contract/run-api.ts'
import type { EvidenceEntry } from '../contract/evidence-entry.ts'

/** Updates of a run on a real Temporal server. */

let world: TemporalWorld
beforeAll(async () => {
  world = await startTemporalWorld('devServer')
  world.offer(
    program('decide', [
      undoneBy(uses('first', 'do.more'), uses('back', 'undo')),
      uses('second', 'do', {}, { skippable: true }),
      uses('third', 'cross'),
    ]),
  )
  world.offer(program('strict', [uses('only', 'do')]))
  world.on('do', () => {
    throw failing('ActionError', 'no')
  })
})
afterAll(() => world.close())

const update = (handle: WorkflowHandle, name: UpdateName, argument?: unknown): Promise<unknown> =>
  argument === undefined
    ? handle.executeUpdate(name)
    : handle.executeUpdate<unknown, [unknown]>(name, { args: [argument] })

async function rejectionOf(work: Promise<unknown>): Promise<string> {
  try {
    await work
  } catch (error) {
    if (error instanceof Error && error.cause instanceof Error) return error.cause.message
    throw error
  }
  throw new Error('The update was accepted.')
}

async function waitingRun(name = 'decide'): Promise<WorkflowHandle> {
  const handle = await world.start(name)
  await untilWaiting(handle)
  return handle
}

const evidenceOf = (handle: WorkflowHandle): Promise<RunEvidence> => handle.query<RunEvidence>('evidence')

/** Waits until `count` entries of a run are in the audit log and no workflow task is pending. */
async function untilWritten(handle: WorkflowHandle, count: number): Promise<void> {
  for (const deadline = Date.now() + 15_000; Date.now() < deadline;) {
    const { events } = await handle.fetchHistory()
    const done = (events ?? []).filter(
      ({ activityTaskCompletedEventAttributes }) => activityTaskCompletedEventAttributes,
    )
    const tasks = (events ?? []).filter(
      ({ workflowTaskScheduledEventAttributes }) => workflowTaskScheduledEventAttributes,
    )
    const ended = (events ?? []).filter(
      ({ workflowTaskCompletedEventAttributes }) => workflowTaskCompletedEventAttributes,
    )
    // The first activity loads the run.
    if (done.length > count && tasks.length === ended.length) return
    await new Promise((next) => setTimeout(next, 20))
  }
  throw new Error(`Waited for ${count} entries to be written.`)
}

describe('refused decisions and their messages', () => {
  test.each<[string, UpdateName, unknown, RegExp]>([
    [
      'what is not offered',
      'skip',
      undefined,
      /"skip" is not available: the runbook does not allow.*Available decisions: retry, abort\./,
    ],
    [
      'a rollback of nothing',
      'rollback',
      {},
      /"rollback" is not available: nothing was done that can be undone, so there is nothing to roll back/,
    ],
    [
      'another program',
      'retry',
      { hash: 'abcdef012345' },
      /for program abcdef012345, but the run is executing hash of stri/,
    ],
    [
      'another asking',
      'retry',
      { ask: 7 },
      /is for question 7, but the run is now asking question 1 \("do"\)/,
    ],
    ['another step', 'retry', { step: 'second' }, /The waiting step is "only", not "second"/],
    [
      'an approval where none is asked for',
      'approve',
      {},
      /"approve" is not available: the run is not waiting for approval/,
    ],
    ['resuming what runs', 'resume', undefined, /The run is not paused: it is waiting/],
  ])('%s', async (_what, name, argument, message) => {
    const handle = await waitingRun('strict')
    expect(await rejectionOf(update(handle, name, argument))).toMatch(message)
    expect((await statusOf(handle)).view.phase).toBe('waiting')
    await handle.terminate()
  })

  test('a decision while nothing waits', async () => {
    world.on('cross', async (_request, context) => {
      await context.sleep(500)
      return {}
    })
    const handle = await waitingRun()
    await update(handle, 'skip')
    await untilStatus(handle, 'the last step to run', ({ view }) => view.steps.at(-1)?.status === 'running')
    expect(await rejectionOf(update(handle, 'retry'))).toBe(
      'No step is waiting for a decision: the run is running.',
    )
    await handle.result()
  })

  test.each<[string, UpdateName, unknown, RegExp]>([
    ['a text', 'retry', 'please', /The input must be one JSON object/],
    ['a list', 'retry', [], /The input must be one JSON object/],
    ['a field that means nothing', 'abort', { force: true }, /Unknown field "force"/],
    ['a name that is none', 'abort', { by: 7 }, /"by" must be a string/],
    ['a novel', 'abort', { reason: 'x'.repeat(1001) }, /"reason" must be a string of at most 1000/],
    ['a number that is none', 'abort', { ask: '1' }, /"ask" must be an integer/],
    ['a hash that is none', 'abort', { hash: 'abc' }, /"hash" must be the sha256/],
  ])('an invalid argument leaves no trace: %s', async (_what, name, argument, message) => {
    const handle = await waitingRun('strict')
    await untilWritten(handle, 1)
    const before = (await handle.describe()).historyLength
    expect(await rejectionOf(update(handle, name, argument))).toMatch(message)
    expect((await handle.describe()).historyLength).toBe(before)
    expect((await evidenceOf(handle)).entries).toHaveLength(1)
    await handle.terminate()
  })
})

describe('the evidence', () => {
  test.each([
    ['in one execution', {}],
    ['over continue-as-new', { continueAfterEvents: 1 }],
  ])('has all questions and decisions, with the refused ones: %s', async (_what, memo) => {
    const first = await world.start('decide', { memo: { ...memo, by: 'eve', reason: 'a drill' } })
    const handle = world.env.client.workflow.getHandle(first.workflowId)
    await untilWaiting(handle)
    await rejectionOf(update(handle, 'approve', { by: 'bob', comment: 'yes', door: 'chat:matrix' }))
    await update(handle, 'pause', { by: 'ada', door: 'cli' })
    await update(handle, 'skip', { by: 'ada', reason: 'not needed', step: 'second', ask: 1 })
    await untilStatus(handle, 'the run to stop', ({ view: { phase } }) => phase === 'paused')
    await update(handle, 'resume', { by: 'ada' })
    await first.result()
    const { entries, by, reason, leftOut } = await evidenceOf(handle)
    expect([by, reason, leftOut]).toEqual(['eve', 'a drill', 0])
    expect(entries.map(({ number }) => number)).toEqual([1, 2, 3, 4, 5])
    const identity = expect.stringContaining('@')
    const update1 = { update: expect.any(String), identity }
    expect(entries).toMatchObject([
      {
        kind: 'asked',
        ask: 1,
        step: 'second',
        what: 'failed',
        message: 'no',
        offers: ['retry', 'skip', 'rollback', 'abort'],
      },
      {
        kind: 'decision',
        decision: 'approve',
        outcome: 'refused',
        by: 'bob',
        door: 'chat:matrix',
        comment: 'yes',
        step: 'second',
        ask: 1,
        why: expect.stringContaining('"approve" is not available'),
        ...update1,
      },
      { kind: 'decision', decision: 'pause', outcome: 'accepted', by: 'ada', door: 'cli', ...update1 },
      {
        kind: 'decision',
        decision: 'skip',
        outcome: 'accepted',
        door: 'temporal',
        comment: 'not needed',
        named: { step: 'second', ask: 1 },
        ...update1,
      },
      { kind: 'decision', decision: 'resume', outcome: 'accepted', by: 'ada' },
    ])
    expect(entries.every(({ at }) => Math.abs(Date.now() - Date.parse(at)) < 60_000)).toBe(true)
    expect(world.written.filter((entry) => entries.some((one) => isSame(entry, one)))).toEqual(entries)
  })

  test('a client cannot forge a sender with a second argument', async () => {
    const handle = await waitingRun('strict')
    await handle.executeUpdate<unknown, [unknown, unknown]>('retry', {
      args: [{}, { identity: 'the boss', update: 'x' }],
    })
    const { entries } = await evidenceOf(handle)
    expect(entries[1]).toMatchObject({ kind: 'decision', identity: expect.not.stringContaining('boss') })
    await handle.terminate()
  })

  test('after 200 refused decisions no more are accepted', async () => {
    const handle = await waitingRun('strict')
    for (let batch = 0; batch < 20; batch++) {
      await Promise.allSettled(Array.from({ length: 10 }, () => update(handle, 'skip')))
    }
    expect(await rejectionOf(update(handle, 'skip'))).toMatch(/because 200 have already been refused/)
    expect((await evidenceOf(handle)).entries).toHaveLength(201)
    await handle.terminate()
  })

  test('has an entry for a cancel', async () => {
    const handle = await waitingRun('strict')
    await handle.cancel()
    await endOf(handle)
    expect((await evidenceOf(handle)).entries.at(-1)).toMatchObject({ kind: 'cancel', number: 2 })
  })

  const isSame = (one: EvidenceEntry, other: EvidenceEntry): boolean =>
    JSON.stringify(one) === JSON.stringify(other)
})

describe('an approval', () => {
  const asked = async (memo = {}): Promise<WorkflowHandle> => {
    world.offer(
      program('asks', [
        uses('before', 'do.more'),
        approve('ok', 'Go on with **${{ inputs.what }}**?'),
        uses('after', 'cross', { by: '${{ steps.ok.by }}', said: '${{ steps.ok.comment }}' }),
      ]),
      { what: 'it_all' },
    )
    const first = await world.start('asks', { memo })
    const handle = world.env.client.workflow.getHandle(first.workflowId)
    await untilWaiting(handle)
    return handle
  }
  const last = (handle: WorkflowHandle) => world.calls.findLast(({ run }) => run.id === handle.workflowId)

  test.each([
    ['in one execution', {}],
    ['over continue-as-new', { continueAfterEvents: 1 }],
  ])('is kept with its comment: %s', async (_what, memo) => {
    world.on('cross', () => ({}))
    const handle = await asked(memo)
    const { view } = await statusOf(handle)
    expect(view.waiting).toMatchObject({
      approval: { message: 'Go on with **it_all**?', markdown: 'Go on with **it\\_all**?' },
      offers: ['approve', 'reject', 'abort'],
    })
    expect(await update(handle, 'approve', { by: 'ada', comment: 'by all means' })).toMatchObject({
      step: 'ok',
    })
    await handle.result()
    expect(last(handle)?.with).toEqual({ by: 'ada', said: 'by all means' })
    const { note, status } = (await statusOf(handle)).view.steps[1] ?? {}
    expect([status, note]).toEqual(['done', 'approved by ada: by all means'])
  })

  test('cannot be answered with `retry`, and a rejection is a failure with the comment', async () => {
    const handle = await asked()
    expect(await rejectionOf(update(handle, 'retry'))).toMatch(/nothing has failed; approve or reject it/)
    await update(handle, 'reject', { by: 'bob', comment: 'too late' })
    await untilStatus(handle, 'the rejection to wait', ({ view }) => view.waiting?.approval === undefined)
    expect((await statusOf(handle)).view.waiting?.failure.message).toBe('rejected by bob: too late')
    await update(handle, 'abort')
    expect((await endOf(handle)).message).toMatch(/rejected by bob: too late/)
  })
})

test('two approvals are kept when the run continues as new, and counted once each', async () => {
  const last = uses('last', 'do.more', { by: '${{ steps.ok.by }}', said: '${{ steps.ok.comment }}' })
  world.offer(
    program('both', [
      uses('a', 'do.more'),
      approve('ok', 'Go?', {}, { people: 2 }),
      last,
      uses('end', 'do.more'),
    ]),
  )
  const started = await world.start('both', { memo: { by: 'eve', continueAfterEvents: 1 } })
  const handle = world.env.client.workflow.getHandle(started.workflowId)
  await untilWaiting(handle)
  await update(handle, 'approve', { by: 'ada', comment: 'go' })
  expect(await update(handle, 'approve', { by: 'ada' })).toMatchObject({ first: { by: 'ada' }, missing: 1 })
  await update(handle, 'approve', { by: 'grace', door: 'chat:matrix' })
  await started.result()
  const calls = world.calls.filter(({ run }) => run.id === handle.workflowId)
  expect(calls.find(({ step }) => step === 'last')?.with).toEqual({ by: 'ada, grace', said: 'ada: go' })
  expect((await statusOf(handle)).view.steps[1]?.note).toBe('approved by ada, grace: ada: go')
  const { entries } = await evidenceOf(handle)
  expect(
    entries.map((entry) =>
      entry.kind === 'decision' ? `${entry.by} ${entry.door} ${entry.outcome}` : entry.kind,
    ),
  ).toEqual(['asked', 'ada temporal accepted', 'grace chat:matrix accepted'])
})

describe('accepted decisions', () => {
  test('return the decision, and keep its author and reason', async () => {
    const handle = await waitingRun()
    expect(
      await update(handle, 'skip', {
        step: 'second',
        by: 'ada',
        reason: 'not needed',
      } satisfies UpdateArgument),
    ).toEqual({
      message: 'Accepted: skip "do".',
      step: 'second',
      ask: 1,
    })
    await handle.result()
    expect((await statusOf(handle)).view.steps.map(({ status, note }) => [status, note])).toContainEqual([
      'skipped',
      'skipped by ada: not needed',
    ])
  })

  test('with the same update id count once', async () => {
    const handle = await waitingRun()
    const click = (): Promise<unknown> =>
      handle.executeUpdate<unknown, [unknown]>('retry', { updateId: 'click-1', args: [{}] })
    const answers = await Promise.all([click(), click()])
    expect(answers[0]).toEqual(answers[1])
    await untilWaiting(handle)
    expect(await click()).toEqual(answers[0])
    expect((await statusOf(handle)).view.phase).toBe('waiting')
    expect(
      world.calls.filter(({ run, step }) => run.id === handle.workflowId && step === 'second'),
    ).toHaveLength(2)
    await handle.terminate()
  })

  test('at the same moment: the first one counts, and the other is refused', async () => {
    const handle = await waitingRun()
    const both = await Promise.allSettled(['ada', 'bob'].map((by) => update(handle, 'abort', { by })))
    expect(both.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected'])
    expect(both.find(({ status }) => status === 'rejected')).toMatchObject({
      reason: { cause: { details: [{ decision: 'abort', ask: 1 }] } },
    })
    expect(await endOf(handle)).toMatchObject({ type: 'RunAborted' })
  })
})

describe('pause', () => {
  test('stops before the next step, and resume goes on', async () => {
    const handle = await waitingRun()
    await update(handle, 'pause', { by: 'ada' })
    expect(await rejectionOf(update(handle, 'pause', { by: 'eve' }))).toMatch(/already paused by /)
    await update(handle, 'skip')
    const { paused, view } = await untilStatus(
      handle,
      'the run to stop',
      ({ view: { phase } }) => phase === 'paused',
    )
    expect(paused).toMatchObject({ by: 'ada' })
    expect(view.steps.at(-1)?.status).toBe('pending')
    await update(handle, 'resume')
    await handle.result()
  })

  test('a paused run can be cancelled', async () => {
    const handle = await waitingRun()
    await update(handle, 'pause')
    await update(handle, 'skip')
    await untilStatus(handle, 'the run to stop', ({ view: { phase } }) => phase === 'paused')
    await handle.cancel()
    expect((await endOf(handle)).name).toBe('CancelledFailure')
  })
})

test('the Temporal UI gets the question, and descriptions of all updates', async () => {
  const handle = await waitingRun()
  const metadata = await handle.query<{
    currentDetails: string
    definition: { updateDefinitions: { name: string; description: string }[] }
  }>('__temporal_workflow_metadata')
  expect(metadata.currentDetails).toContain('*Send an Update*, with `{"ask": 1,')
  expect(metadata.definition.updateDefinitions.map(({ name }) => name)).toEqual([
    'approve',
    'reject',
    'confirm',
    'answer',
    'retry',
    'skip',
    'rollback',
    'abort',
    'pause',
    'resume',
  ])
  expect(
    metadata.definition.updateDefinitions.every(({ description }) => /"comment"/.test(description)),
  ).toBe(true)
  await handle.terminate()
})
