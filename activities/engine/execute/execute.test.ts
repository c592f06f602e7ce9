import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals'
import { z } from 'zod'
import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { Effect, Json } from '../../../dsl/program/program.ts'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import { type Action, type ActionContext, defineAction } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import { createEnvironment } from '../../environment.ts'
import { type Attempt, executeAction } from './execute.ts'
import { ApplicationFailure } from '@temporalio/common'
import { recordOf } from '../../../dsl/util/json.ts'
import { ActionError, InputError, RefusedError, UnknownOutcomeError } from '../../common/failure.ts'
import { memoryRecord } from '../../../test/support/memory-record.ts'

const record = memoryRecord()
let environment: Environment
const inventory: Inventory = { file: 'inventory.yaml', hosts: {}, clusters: {} }

beforeAll(() => {
  environment = createEnvironment({ loadInventory: async () => inventory, record })
})
beforeEach(() => {
  record.events.length = 0
})
afterAll(() => environment.close())

interface Parts {
  readonly effect?: Effect
  readonly timeoutMs?: number
  readonly run: (n: number, context: ActionContext) => Promise<{ n: number }>
  readonly probe?: () => Promise<{ n: number } | undefined>
}

function made({ effect = 'change', run, probe, timeoutMs = 1000 }: Parts): Action {
  return defineAction({
    name: 'test.act',
    title: 'act',
    doc: 'Acts.',
    effect,
    needs: [],
    subject: [],
    example: { n: 1 },
    timeoutMs,
    input: z.strictObject({ n: z.int().describe('A number') }),
    output: z.strictObject({ n: z.int().describe('A number') }),
    run: ({ n }, context) => run(n, context),
    ...(probe && { probe }),
  })
}

function perform(
  action: Action,
  attempt: Partial<Attempt> = {},
  request: Partial<ActionRequest> = {},
): Promise<Json> {
  return executeAction(
    action,
    {
      run: { id: 'r', key: 'key', runbook: 'b', hash: 'h' },
      step: 's',
      with: { n: 1 },
      undo: false,
      ...request,
    },
    environment,
    { id: 'a', number: 1, signal: new AbortController().signal, heartbeat: () => undefined, ...attempt },
  )
}

function throwing(error: Error, effect: Effect = 'change'): Action {
  const run = async () => {
    throw error
  }
  return made({ effect, run })
}

const never = () => new Promise<never>(() => undefined)

test('an action gets the expected state of the quorum', async () => {
  const seen: string[] = []
  const action = made({ run: async (n, { quorum }) => (seen.push(quorum), { n }) })
  await perform(action)
  await perform(action, {}, { quorum: 'lost' })
  expect(seen).toEqual(['kept', 'lost'])
})

test.each<[Effect, 'done' | 'refused']>([
  ['read', 'done'],
  ['change', 'done'],
  ['disrupt', 'refused'],
  ['destroy', 'refused'],
])('in a run for a lost quorum without a cluster, %s is %s', async (effect, expected) => {
  let done = 0
  const action = made({ effect, run: async (n) => (done++, { n }) })
  const outcome = await perform(action, {}, { quorum: 'lost' }).then(
    () => 'done',
    (error: unknown) =>
      error instanceof ApplicationFailure && recordOf(error.details?.[0])['code'] === 'lock'
        ? 'refused'
        : error,
  )
  expect([outcome, done]).toEqual([expected, expected === 'done' ? 1 : 0])
})

test('an action is recorded before and after it runs', async () => {
  const action = made({
    run: async (n) => {
      expect(record.events).toMatchObject([
        {
          name: 'action.begun',
          run: 'key',
          workflow: 'r',
          action: 'test.act',
          step: 's',
          attempt: 1,
          data: { effect: 'change', with: { n: 1 }, undo: false },
        },
      ])
      return { n: n + 1 }
    },
  })
  expect(await perform(action)).toEqual({ n: 2 })
  expect(record.events).toMatchObject([
    { id: 's/a.1/1/action.begun' },
    { id: 's/a.1/1/action.done', data: { output: { n: 2 }, ms: expect.any(Number) } },
  ])
})

test('an action does not run if its probe finds the effect', async () => {
  const action = made({ run: () => Promise.reject(new Error('ran')), probe: async () => ({ n: 7 }) })
  expect(await perform(action)).toEqual({ n: 7 })
  expect(record.events.map(({ name }) => name)).toEqual(['action.begun', 'action.found'])
})

test.each<[string, Action, string, string, RegExp]>([
  ['an invalid input', throwing(new InputError('no host x')), 'InputError', 'refused', /no host x/],
  [
    'a refusal',
    throwing(new RefusedError('not now', { precondition: 'now' })),
    'RefusedError',
    'refused',
    /not now/,
  ],
  ['a failure', throwing(new ActionError('broke')), 'ActionError', 'failed', /broke/],
  ['an unknown outcome', throwing(new UnknownOutcomeError('cut')), 'UnknownOutcomeError', 'unknown', /cut/],
  [
    'an unknown outcome of a read',
    throwing(new UnknownOutcomeError('cut'), 'read'),
    'ActionError',
    'failed',
    /cut/,
  ],
  [
    'an unexpected error in a change',
    throwing(new TypeError('x')),
    'UnknownOutcomeError',
    'unknown',
    /test\.act failed unexpectedly: x\. This is a bug in Quorate/,
  ],
  [
    'an unexpected error in a read',
    throwing(new TypeError('x'), 'read'),
    'ActionError',
    'failed',
    /failed unexpectedly/,
  ],
  [
    'a change that times out',
    made({ run: never, timeoutMs: 30 }),
    'UnknownOutcomeError',
    'unknown',
    /did not finish within 0\.03 s\. It may still be running/,
  ],
  [
    'a read that times out',
    made({ run: never, timeoutMs: 30, effect: 'read' }),
    'ActionError',
    'failed',
    /Nothing was changed/,
  ],
])('%s becomes a failure that Temporal does not retry', async (_what, action, type, kind, message) => {
  await expect(perform(action)).rejects.toMatchObject({
    name: 'ApplicationFailure',
    type,
    nonRetryable: true,
    details: [{ kind }],
    message: expect.stringMatching(message),
  })
  expect(record.events.map(({ name }) => name)).toEqual(['action.begun', `action.${kind}`])
  expect(record.events.at(-1)).toMatchObject({ data: { message: expect.stringMatching(message) } })
})

test('the error for an invalid input names the fields, and the action does not run', async () => {
  const action = made({ run: () => Promise.reject(new Error('ran')) })
  await expect(perform(action, {}, { with: { n: 'x', m: 1 } })).rejects.toMatchObject({
    type: 'InputError',
    message: expect.stringMatching(/^Invalid input for test\.act: n: .*; input: .*"m"/),
  })
})

test("a cancelled attempt throws the signal's reason", async () => {
  const stop = new AbortController()
  const cancelled = new Error('cancelled')
  setTimeout(() => stop.abort(cancelled), 20)
  await expect(perform(made({ run: never }), { signal: stop.signal })).rejects.toBe(cancelled)
  expect(record.events.map(({ name }) => name)).toEqual(['action.begun', 'action.cancelled'])
})

test('heartbeats contain the latest progress, and a short action sends none', async () => {
  const beats: Json[] = []
  await perform(made({ run: async (n) => ({ n }) }), { heartbeat: (beat) => void beats.push(beat) })
  expect(beats).toEqual([])
  const action = made({
    timeoutMs: 5000,
    run: async (n, context) => {
      context.progress({ text: 'half', done: 1, total: 2 })
      await new Promise((resolve) => setTimeout(resolve, 1200))
      return { n }
    },
  })
  await perform(action, { heartbeat: (beat) => void beats.push(beat) })
  expect(beats).toEqual([{ text: 'half', done: 1, total: 2 }])
})

test('a gate polls a read until its condition holds, and refuses an action with an effect', async () => {
  let asked = 0
  const until = { source: 'gate.n == 3', at: { line: 1, column: 1 }, roots: ['gate'] }
  const gate = { until, scope: {}, everyMs: 5, stableMs: 0, timeoutMs: 1000 }
  const counting = made({ effect: 'read', run: async () => ({ n: ++asked }) })
  expect(await perform(counting, {}, { gate })).toEqual({ n: 3 })
  expect(record.events).toMatchObject([
    { name: 'action.begun', data: { gate: 'gate.n == 3' } },
    { name: 'action.done', data: { output: { n: 3 }, polls: 3 } },
  ])
  await expect(perform(made({ run: async () => ({ n: 3 }) }), {}, { gate })).rejects.toMatchObject({
    message: expect.stringMatching(/test\.act cannot be used as a gate: .* is not read-only/),
  })
})
