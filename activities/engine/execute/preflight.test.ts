import { describe, expect, test } from '@jest/globals'
import { z } from 'zod'
import type { Json } from '../../../dsl/program/program.ts'
import type { UpcomingChange } from '../../../workflows/contract/preflight.ts'
import { type Action, defineAction, type Precondition } from '../action/action.ts'
import { createEnvironment } from '../../environment.ts'
import { unrecorded } from '../action/record.ts'
import { no, unknown, yes } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { findUnmetPreconditions } from './preflight.ts'

/** A test precondition whose result depends only on the host's name. */
const isFree: Precondition<{ host: string }> = {
  name: 'free',
  requires: 'The host is free.',
  inputs: ['host'],
  establishedBy: ['clear'],
  check: async ({ host }) => {
    asked.push(host)
    if (host === 'silent') throw new ActionError('silent does not answer.')
    if (host === 'foggy') return unknown('Nobody knows.')
    return host === 'free' ? yes : no(`${host} is taken.`)
  },
}
let asked: string[] = []

const action = (name: string, preconditions: readonly Precondition<{ host: string }>[] = []): Action =>
  defineAction({
    name,
    title: name,
    doc: '',
    effect: 'change',
    needs: [],
    subject: [],
    input: z.strictObject({ host: z.string(), size: z.int().default(0) }),
    output: z.strictObject({}),
    example: {},
    preconditions,
    probe: async ({ host }) => (host === 'done' ? {} : undefined),
    run: async () => ({}),
  })

const catalogue = new Map(
  [
    action('fill', [isFree]),
    action('spread', [{ ...isFree, onAnyHost: true }]),
    action('clear'),
    action('other'),
    { ...action('script'), opaque: true as const },
  ].map((one) => [one.name, one]),
)

const change = (
  name: string | undefined,
  host: Json,
  more: Partial<UpcomingChange> = {},
): UpcomingChange => ({
  step: `${name}`,
  summary: `${name}`,
  ...(name !== undefined && { action: name }),
  with: host === null ? {} : { host },
  unknown: [],
  quorum: 'kept',
  optional: false,
  ...more,
})

async function reasons(changes: readonly UpcomingChange[], optionalToo = false): Promise<readonly string[]> {
  asked = []
  const loadInventory = async () => ({ file: '', hosts: {}, clusters: {} })
  const unmet = await findUnmetPreconditions(changes, {
    run: { id: 'run', key: 'run', runbook: 'test', hash: '' },
    catalogue,
    environment: createEnvironment({ loadInventory, record: unrecorded }),
    signal: new AbortController().signal,
    optionalToo,
  })
  return unmet.map(({ why }) => why)
}

describe('a change is refused', () => {
  test.each([
    ['on a no', [change('fill', 'h1')], 'h1 is taken.'],
    ['on an unknown', [change('fill', 'foggy')], 'Nobody knows.'],
    [
      'if the check fails',
      [change('fill', 'silent')],
      'Could not determine whether this step can run: silent does not answer.',
    ],
    ['although another input is unknown', [change('fill', 'h1', { unknown: ['size'] })], 'h1 is taken.'],
    [
      'after a change that does not establish it',
      [change('other', 'h1'), change('fill', 'h1')],
      'h1 is taken.',
    ],
    ['after one that does so on another host', [change('clear', 'h2'), change('fill', 'h1')], 'h1 is taken.'],
    ['after a script on another host', [change('script', 'h2'), change('fill', 'h1')], 'h1 is taken.'],
    ['before one that establishes it', [change('fill', 'h1'), change('clear', 'h1')], 'h1 is taken.'],
    [
      'if an earlier step may undo its effect',
      [change('other', 'done'), change('fill', 'done')],
      'done is taken.',
    ],
    ['for an invalid input', [change('fill', 7)], expect.stringContaining('Invalid input for fill: host')],
  ])('%s', async (_when, changes, why) => {
    expect(await reasons(changes)).toEqual([why])
  })
})

describe('a change is not refused', () => {
  test.each([
    ['on a yes', [change('fill', 'free')]],
    ['if its effect is there', [change('fill', 'done')]],
    ['if its host is unknown', [change('fill', null, { unknown: ['host'] })]],
    ['if the run can do without it', [change('fill', 'h1', { optional: true })]],
    ['after a change that establishes it', [change('clear', 'h1'), change('fill', 'h1')]],
    [
      'after such a change on an unknown host',
      [change('clear', null, { unknown: ['host'] }), change('fill', 'h1')],
    ],
    ['after such a change anywhere, with onAnyHost', [change('clear', 'h2'), change('spread', 'h1')]],
    ['after a script on its host', [change('script', 'h1'), change('fill', 'h1')]],
    ['after manual work', [change(undefined, null), change('fill', 'h1')]],
  ])('%s', async (_when, changes) => {
    expect(await reasons(changes)).toEqual([])
  })
})

test('a plan also learns about optional changes', async () => {
  expect(await reasons([change('fill', 'h1', { optional: true })], true)).toEqual(['h1 is taken.'])
})

test('the same question is asked once', async () => {
  await reasons([change('fill', 'h1'), change('fill', 'h2'), change('fill', 'h1')])
  expect(asked.toSorted()).toEqual(['h1', 'h2'])
})
