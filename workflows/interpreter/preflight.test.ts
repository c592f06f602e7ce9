import { describe, expect, test } from '@jest/globals'
import type { Json, Program } from '../../dsl/program/program.ts'
import {
  approve,
  assert,
  call,
  forEach,
  gate,
  group,
  manual,
  parallel,
  program,
  rescuedBy,
  set,
  uses,
} from '../../test/replay/build.ts'
import { type Cut, type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import type { RunState, UnmetPrecondition } from '../contract/ports.ts'
import type { EndedSteps } from '../contract/preflight.ts'
import { makePlan } from '../plan/planner.ts'
import { findUpcomingChanges } from '../plan/upcoming-changes.ts'
import { interpret } from './interpreter.ts'
import { refusalText } from './preflight.ts'
import { describeEnd } from './run-end.ts'

const given = { inputs: {}, run: { id: 'run', runbook: 'test', startedAt: '2026-01-01T00:00:00.000Z' } }
const unmet = (step: string, why: string, optional = false): UnmetPrecondition => ({
  step,
  summary: step,
  why,
  optional,
})

/** Records the order of preflight checks and calls. Each question takes `answerMs` to answer. */
class CheckedWorld extends ScriptedWorld {
  readonly order: string[] = []
  unmet: readonly UnmetPrecondition[] = []
  answerMs = 0

  constructor(script: Script = {}) {
    super({ decide: () => 'approve', ...script })
  }

  readonly preflight = async (results: RunState['results']) => {
    this.order.push(`preflight after ${Object.keys(results).join()}`)
    return this.unmet
  }

  override call(...[call]: Parameters<ScriptedWorld['call']>) {
    this.order.push(call.step)
    return super.call(call)
  }

  override now(): number {
    return super.now() + this.waits.length * this.answerMs
  }
}

describe('a run', () => {
  test.each([
    [
      'before its first change',
      [uses('a', 'look'), uses('b', 'do'), uses('c', 'do')],
      ['a', 'preflight after a', 'b', 'c'],
    ],
    [
      'before steps fork',
      [parallel('p', [uses('a', 'look'), uses('b', 'do')])],
      ['preflight after ', 'p/a', 'p/b'],
    ],
    ['before its first question', [approve('q', 'May I?'), uses('b', 'do')], ['preflight after ', 'b']],
    ['never if it only reads', [uses('a', 'look'), uses('b', 'do', {}, { if: 'false' })], ['a']],
  ])('checks the preconditions %s', async (_when, steps, order) => {
    const world = new CheckedWorld()
    expect(await interpret(program('test', steps), given, world)).toMatchObject({ kind: 'done' })
    expect(world.order).toEqual(order)
  })

  test('checks them again if people took long to answer', async () => {
    const world = Object.assign(new CheckedWorld(), { answerMs: 3_600_000 })
    await interpret(
      program('test', [approve('q', 'May I?'), uses('b', 'do'), approve('r', 'And?'), uses('c', 'do')]),
      given,
      world,
    )
    expect(world.order).toEqual(['preflight after ', 'preflight after q', 'b', 'c'])
  })

  test('does not check them again in a new execution', async () => {
    const built = program('test', [uses('a', 'do'), uses('b', 'do')])
    const world = new CheckedWorld({ at: (boundary) => (boundary === 2 ? 'cut' : 'go') })
    const cut: unknown = await interpret(built, given, world).catch((error: unknown) => error)
    await interpret(built, given, world, (cut as Cut).state)
    expect(world.order).toEqual(['preflight after ', 'a', 'b'])
  })

  test('ends with all reasons and without a change, whatever its first step says about failures', async () => {
    const world = new CheckedWorld()
    world.unmet = [unmet('b', 'h1 is full.'), unmet('c', 'h1 is full.'), unmet('d', 'h2 is silent.')]
    const steps = [uses('a', 'do', {}, { onFailure: 'continue' }), uses('b', 'do')]
    const end = await interpret(program('test', steps), given, world)
    expect(end.kind !== 'done' && describeEnd(end)).toBe(
      'Failed at "b": h1 is full. h2 is silent. Nothing was changed.',
    )
    expect([world.called, world.waits]).toEqual([[], []])
  })
})

describe('the upcoming changes', () => {
  async function upcoming(built: Program, ended: EndedSteps = {}, output: Json = {}) {
    const read: string[] = []
    const run = { id: 'run', key: 'run', runbook: 'test', hash: '' }
    const request = { run, program: built, inputs: {}, startedAt: given.run.startedAt, ended }
    const changes = await findUpcomingChanges(request, async ({ step }) => (read.push(step), output))
    return { read, changes }
  }

  test('follow from the results so far', async () => {
    const built = program('test', [
      uses('a', 'look'),
      forEach('each', 'steps.a.hosts', [uses('b', 'do', { host: '${{ item }}' })]),
    ])
    const { read, changes } = await upcoming(built, {
      a: { status: 'done', output: { hosts: ['h1', 'h2'] } },
    })
    expect(read).toEqual([])
    expect(changes.map((change) => change.with)).toEqual([{ host: 'h1' }, { host: 'h2' }])
  })

  test('need only the later reads that they depend on', async () => {
    const built = program('test', [
      uses('a', 'do'),
      gate('idle', 'look.more', 'true'),
      uses('where', 'look'),
      assert('ok', 'false', 'It may hold then.'),
      uses('b', 'do', { host: '${{ steps.where.host }}', path: '${{ steps.a.path }}' }),
    ])
    const { read, changes } = await upcoming(built, {}, { host: 'h1' })
    expect(read).toEqual(['where'])
    expect(changes[1]).toMatchObject({ with: { host: 'h1' }, unknown: ['path'], optional: false })
  })

  test("need a called runbook's outputs only if its caller uses them", async () => {
    const looking = (id: string) =>
      call(id, {}, [uses('seen', 'look')], { outputs: { host: '${{ steps.seen.host }}' } })
    const built = program('test', [
      looking('used'),
      uses('a', 'do', { host: '${{ steps.used.host }}' }),
      looking('unused'),
    ])
    expect((await upcoming(built, {}, { host: 'h1' })).read).toEqual(['used/seen'])
  })

  test('are optional if the run can do without them', async () => {
    const built = program('test', [
      uses('a', 'do'),
      uses('skippable', 'do', {}, { skippable: true }),
      uses('ignored', 'do', {}, { onFailure: 'continue' }),
      rescuedBy(uses('rescued', 'do'), uses('instead', 'do')),
      group('perhaps', [uses('b', 'do')], { if: 'steps.a.changed' }),
      manual('hand', 'Do it.'),
    ])
    const { changes } = await upcoming(built)
    expect(changes.filter(({ optional }) => !optional).map(({ step }) => step)).toEqual(['a', 'hand'])
    expect(changes).toHaveLength(6)
  })

  test('do not rely on a variable that may not be set', async () => {
    const built = program('test', [
      set('first', { host: 'h1' }),
      uses('a', 'do'),
      group('perhaps', [set('second', { host: 'h2' })], { if: 'steps.a.changed' }),
      uses('b', 'do', { host: '${{ vars.host }}' }),
    ])
    expect((await upcoming(built)).changes[1]).toMatchObject({ with: {}, unknown: ['host'] })
  })
})

test('a plan has the verdict of the preflight, and warns of optional changes', async () => {
  let known: EndedSteps = {}
  const plan = await makePlan({
    program: program('test', [uses('a', 'look'), uses('b', 'do'), uses('c', 'look.more'), uses('d', 'do')]),
    given,
    ports: {
      read: async () => ({ n: 1 }),
      preview: async () => ({ changes: [], complete: true }),
      preflight: async (ended) => (
        (known = ended),
        [unmet('b', 'lb is silent.', true), { ...unmet('d', 'h1 is full.'), code: 'room' }]
      ),
      report: () => undefined,
    },
  })
  expect(known).toEqual({ a: { status: 'done', output: { n: 1 } } })
  expect(plan.verdict).toEqual({ kind: 'refused', code: 'room', step: 'd', summary: 'd', why: 'h1 is full.' })
  expect(plan.open).toEqual(['Whether “b” will be possible: lb is silent.'])
})

test.each([
  ['abcd', 'first a b c d'],
  ['abcde', 'first a b c d 1 more step would be refused.'],
  ['abcdef', 'first a b c d 2 more steps would be refused.'],
])('a refusal lists five reasons and counts the others: %s', (letters, text) => {
  const all = ['first', ...letters.split('')].map((why) => unmet('step', why))
  expect(refusalText(all)).toBe(text)
})
