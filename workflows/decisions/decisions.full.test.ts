import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { WorkflowHandle } from '@temporalio/client'
import { approve, manual, program, template, undoneBy, uses } from '../../test/replay/build.ts'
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
import type { LoadedRun, RunEvidence, UpdateAnswer, UpdateArgument } from '../contract/run-api.ts'

/** Approval policies, expiry and questions, on a time-skipping server. */

let world: TemporalWorld
beforeAll(async () => {
  world = await startTemporalWorld('timeSkipping')
})
afterAll(() => world.close())

const hours = (count: number) => ({ kind: 'literal', value: count * 3_600_000 }) as const
const hash = '0123456789abcdef'.repeat(4)
const pinned: Partial<LoadedRun> = {
  hash,
  policy: {
    roles: { operator: ['ada', 'grace'], lead: ['grace'] },
    decisions: { abort: ['lead'], pause: ['operator'] },
  },
}
const first = undoneBy(uses('first', 'do'), uses('back', 'undo'))
const last = uses('last', 'do.more', { by: '${{ steps.ok.by }}', said: '${{ steps.ok.comment }}' })

async function asked(
  name: string,
  steps: Parameters<typeof program>[1],
  by = 'eve@laptop',
): Promise<WorkflowHandle> {
  world.offer(program(name, steps), { host: 'h1' }, pinned)
  const handle = await world.start(name, { memo: { by } })
  await untilWaiting(handle)
  return handle
}

const decide = (
  handle: WorkflowHandle,
  name: UpdateName,
  argument: UpdateArgument = {},
): Promise<UpdateAnswer> => handle.executeUpdate<UpdateAnswer, [UpdateArgument]>(name, { args: [argument] })

async function refusalOf(work: Promise<unknown>): Promise<string> {
  try {
    await work
  } catch (error) {
    if (error instanceof Error && error.cause instanceof Error) return error.cause.message
    throw error
  }
  throw new Error('It was accepted.')
}

const evidenceOf = async (handle: WorkflowHandle): Promise<RunEvidence['entries']> =>
  (await handle.query<RunEvidence>('evidence')).entries

test('an approval by two people of a role, without the person who started the run', async () => {
  const terms = { by: ['operator'], people: 2, notRequester: true } as const
  const handle = await asked('two', [first, approve('ok', 'Lose **it**?', {}, terms), last], 'ada@laptop')
  expect(await refusalOf(decide(handle, 'approve', { by: 'bob' }))).toBe(
    '"approve" requires the role operator (ada, grace), which bob does not have.',
  )
  expect(await refusalOf(decide(handle, 'approve', { by: 'ada@phone' }))).toMatch(
    /ada@phone started this run/,
  )
  expect(await decide(handle, 'approve', { by: 'grace', comment: 'fine' })).toEqual({
    message: 'Accepted: approve "approval"; 1 more approval is required. The question was: Lose it?',
    brief: 'Accepted: approve "approval"; 1 more approval is required.',
    missing: 1,
    step: 'ok',
    ask: 1,
  })
  expect(await decide(handle, 'approve', { by: 'Grace@home' })).toMatchObject({
    message: expect.stringMatching(/already answered: approve, by grace at .* It needs 1 more approval\.$/),
    first: { decision: 'approve', by: 'grace', comment: 'fine', ask: 1 },
    missing: 1,
  })
  const { view } = await statusOf(handle)
  expect(view.waiting).toMatchObject({
    approval: { given: [{ by: 'grace', reason: 'fine' }] },
    terms: [
      'Only the role operator (ada, grace) can answer.',
      '2 different users must approve; so far: grace.',
      'ada@laptop, who started the run, cannot approve it.',
      'Only the role lead (grace) can abort.',
    ],
  })
  // The only other operator started the run. A real run that nobody could approve would be refused when it is loaded.
  await decide(handle, 'reject', { by: 'ada', comment: 'on second thoughts' })
  await untilStatus(handle, 'the rejection to wait', ({ view: now }) => now.waiting?.ask === 2)
  await decide(handle, 'abort', { by: 'grace' })
  await endOf(handle)
})

test('two people can approve at the same moment', async () => {
  const handle = await asked('race', [approve('ok', 'Go?', {}, { people: 2 }), last])
  const both = await Promise.allSettled([
    decide(handle, 'approve', { by: 'ada' }),
    decide(handle, 'approve', { by: 'grace' }),
  ])
  expect(both.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled'])
  await handle.result()
})

describe('an approval expires', () => {
  test('and ends the run if nothing was changed', async () => {
    world.offer(program('expires', [approve('ok', 'Go?', {}, { expiresMs: hours(4) }), last]), {}, pinned)
    const handle = await world.start('expires')
    expect((await endOf(handle)).message).toBe(
      'Failed at "approval": it was not approved within 4h. Nothing was changed.',
    )
    expect((await evidenceOf(handle)).at(-1)).toMatchObject({
      kind: 'expired',
      ask: 1,
      message: 'it was not approved within 4h',
    })
  })

  test('and asks for a decision later; answers to an expired question do not count', async () => {
    const terms = { expiresMs: hours(4), people: 2 }
    const handle = await asked('anew', [first, approve('ok', 'Go?', {}, terms), last])
    await decide(handle, 'approve', { by: 'ada', ask: 1 })
    await world.env.sleep('5h')
    const { view } = await untilStatus(handle, 'the expiry', ({ view: now }) => now.waiting?.ask === 2)
    expect(view.waiting?.failure).toMatchObject({
      kind: 'refused',
      message: 'only ada approved it within 4h, but 2 approvals are required',
    })
    expect(view.waiting?.offers).toEqual(['retry', 'rollback', 'abort'])
    expect(await refusalOf(decide(handle, 'approve', { by: 'grace', ask: 1 }))).toMatch(
      /is for question 1, but the run is now asking question 2/,
    )
    await decide(handle, 'retry', { by: 'ada', ask: 2 })
    const anew = await untilStatus(handle, 'the second asking', ({ view: now }) => now.waiting?.ask === 3)
    expect(anew.view.waiting?.approval?.given).toBeUndefined()
    expect(await refusalOf(decide(handle, 'approve', { by: 'grace', step: 'ok', ask: 1 }))).toMatch(
      /is for question 1, but the run is now asking question 3/,
    )
    await decide(handle, 'approve', { by: 'grace', step: 'ok', ask: 3, hash: hash.slice(0, 12) })
    await decide(handle, 'approve', { by: 'ada', hash })
    await handle.result()
  })

  test('and its timer ends with the answer', async () => {
    const handle = await asked('in-time', [approve('ok', 'Go?', {}, { expiresMs: hours(4) }), last])
    await decide(handle, 'approve')
    const { endedMs, startedMs } = await handle.result()
    expect(endedMs - startedMs).toBeLessThan(3_600_000)
  })

  test('and can be paused and cancelled', async () => {
    const handle = await asked('paused', [first, approve('ok', 'Go?', {}, { expiresMs: hours(4) }), last])
    await decide(handle, 'pause', { by: 'ada' })
    expect((await statusOf(handle)).view.phase).toBe('waiting')
    await decide(handle, 'approve')
    await untilStatus(handle, 'the run to stop', ({ view }) => view.phase === 'paused')
    await decide(handle, 'resume')
    await handle.result()
    const other = await asked('cancelled', [first, approve('ok', 'Go?', {}, { expiresMs: hours(4) }), last])
    await other.cancel()
    expect((await endOf(other)).name).toBe('CancelledFailure')
  })
})

describe('a decision for', () => {
  test.each<[string, UpdateArgument, RegExp]>([
    [
      'another program',
      { hash: 'f'.repeat(64) },
      /for program ffffffffffff, but the run is executing 0123456789ab/,
    ],
    ['another step', { step: 'last' }, /The waiting step is "ok", not "last"/],
    ['another asking', { ask: 2 }, /but the run is now asking question 1/],
  ])('%s is refused and recorded', async (_what, argument, sentence) => {
    const handle = await asked('bound', [approve('ok', 'Go?'), last])
    expect(await refusalOf(decide(handle, 'approve', { by: 'ada', ...argument }))).toMatch(sentence)
    expect((await evidenceOf(handle)).at(-1)).toMatchObject({
      outcome: 'refused',
      by: 'ada',
      named: argument,
    })
    await decide(handle, 'approve', { step: 'ok', ask: 1, hash })
    await handle.result()
  })
})

describe('roles', () => {
  test('are required for the decisions that the policy names', async () => {
    world.on('do', () => {
      throw failing('ActionError', 'no')
    })
    const handle = await asked('roles', [uses('a', 'do')])
    expect(await refusalOf(decide(handle, 'abort', { by: 'ada' }))).toMatch(
      /"abort" requires the role lead \(grace\), which ada does not/,
    )
    expect(await refusalOf(decide(handle, 'abort'))).toMatch(/Identify yourself/)
    expect(await refusalOf(decide(handle, 'pause', { by: 'bob' }))).toMatch(/requires the role operator/)
    world.on('do', () => ({}))
    await decide(handle, 'retry', { by: 'bob' })
    await handle.result()
  })
})

describe('manual work', () => {
  const swap = manual(
    'swap',
    'Swap the disk of ${{ inputs.host }}.',
    {},
    { by: ['operator'], confirm: template('${{ inputs.host }}') },
  )
  const after = uses('last', 'do.more', { by: '${{ steps.swap.by }}' })

  test('is confirmed by people with the role, who type the expected text', async () => {
    const handle = await asked('by-hand', [swap, after])
    expect(await refusalOf(decide(handle, 'approve', { by: 'ada' }))).toMatch(
      /"approve" is not available: this is a manual step/,
    )
    expect(await refusalOf(decide(handle, 'confirm', { by: 'bob', typed: 'h1' }))).toMatch(
      /requires the role operator/,
    )
    expect(await refusalOf(decide(handle, 'confirm', { by: 'ada' }))).toBe(
      'To confirm this, send {"typed": "h1"}.',
    )
    expect(await refusalOf(decide(handle, 'confirm', { by: 'ada', typed: 'h2' }))).toMatch(/You typed "h2"/)
    await decide(handle, 'confirm', { by: 'ada', typed: 'h1', comment: 'bay 3' })
    await handle.result()
    expect(world.calls.findLast(({ run }) => run.id === handle.workflowId)?.with).toEqual({ by: 'ada' })
    expect((await statusOf(handle)).view.steps[0]?.note).toBe('confirmed by ada: bay 3')
  })

  test('is possible in a rollback, where the run can be paused and cancelled', async () => {
    const undone = undoneBy(uses('a', 'do'), manual('unswap', 'Put it back.', {}, { expiresMs: hours(1) }))
    const handle = await asked('back-by-hand', [undone, approve('ok', 'Go?')])
    await decide(handle, 'rollback')
    await untilStatus(handle, 'the way back', ({ view }) => view.waiting?.rollingBack === true)
    await world.env.sleep('2h')
    const { view } = await untilStatus(
      handle,
      'the expiry',
      ({ view: now }) => now.waiting?.approval === undefined,
    )
    expect(view.waiting).toMatchObject({
      failure: { kind: 'unknown', message: 'it was not confirmed within 1h' },
      rollingBack: true,
    })
    await decide(handle, 'retry')
    await untilStatus(handle, 'the second asking', ({ view: now }) => now.waiting?.approval !== undefined)
    await decide(handle, 'pause', { by: 'ada' })
    await handle.cancel()
    const end = await handle.result().catch((error: unknown) => error)
    expect(end).toMatchObject({ cause: { name: 'CancelledFailure' } })
    expect((await handle.describe()).memo?.['outcome']).toMatch(/Possibly incomplete: .*(do|Put|manual)/)
  })
})
