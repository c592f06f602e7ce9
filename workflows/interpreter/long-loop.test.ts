import { promiseHooks } from 'node:v8'
import { describe, expect, test } from '@jest/globals'
import type { Json, Program } from '../../dsl/program/program.ts'
import {
  always,
  forEach,
  group,
  parallel,
  program,
  rescuedBy,
  set,
  undoneBy,
  uses,
} from '../../test/replay/build.ts'
import { Cut, type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import { sampled } from '../../test/support/breadth.ts'
import { countWork } from '../../test/support/count-work.ts'
import type { RunState, RunView } from '../contract/ports.ts'
import { makePlan } from '../plan/planner.ts'
import { findUpcomingChanges } from '../plan/upcoming-changes.ts'
import { interpret } from './interpreter.ts'

const itemsOf = (count: number): readonly string[] => Array.from({ length: count }, (_, index) => `i${index}`)
const change = undoneBy(
  uses('a', 'do', { what: '${{ item }} of ${{ size(inputs.list) }}' }),
  uses('u', 'undo'),
)
const loopOf = (steps: Parameters<typeof forEach>[2], options: Parameters<typeof forEach>[3] = {}): Program =>
  program('long', [forEach('all', 'inputs.list', steps, options), uses('last', 'do')])

/** Makes the step at `path` fail and the operator choose a rollback. */
const failingAt = (path: string): Script => ({
  answer: (step) => (step === path || step.endsWith('/fails') ? 'failed' : { output: {} }),
  decide: ({ offers }) => (offers.includes('rollback') ? 'rollback' : 'abort'),
})

async function play(subject: Program, list: readonly Json[], script: Script = {}, state?: RunState) {
  const world = new ScriptedWorld(script)
  const end = await interpret(subject, { inputs: { list }, run: {} }, world, state).catch(
    (error: unknown) => {
      if (error instanceof Cut) return { kind: 'cut', state: error.state } as const
      throw error
    },
  )
  return { end, world }
}

const lines = (view: RunView | undefined) => view?.steps.map(({ status, summary }) => `${status} ${summary}`)

describe('ten times as many items take at most twelve times the work', () => {
  const same = (count: number) => itemsOf(count).map(() => 'x')
  // ScriptedWorld reads the view on every report, which is more often than a worker does.
  test.each(
    sampled([
      ['at the same time, with a rollback', loopOf([change], { maxParallel: 5 }), itemsOf, 500],
      ['one after the other, with a rollback', loopOf([change]), itemsOf, 500],
      ['that are all the same', loopOf([parallel('p', [uses('a', 'look')])]), same, 340],
      ['that are all rescued', loopOf([rescuedBy(uses('fails', 'look'), set('s', {}))]), itemsOf, 500],
    ]),
  )('%s', async (_name, subject, listOf, count) => {
    const workOf = (length: number) => countWork(() => play(subject, listOf(length), failingAt('last')))
    expect((await workOf(count * 10)) / (await workOf(count))).toBeLessThan(12)
  })
})

describe('a new execution', () => {
  const body = [
    change,
    always(group('g', [uses('b', 'look')]), uses('z', 'look')),
    parallel('p', [uses('c', 'look')]),
  ]

  test.each([
    ['a loop', loopOf(body), 4],
    ['a parallel loop', loopOf([change], { maxParallel: 5 }), 1],
    ['a rollback', loopOf([change]), 2],
  ])('passes the ended items of %s without a promise', async (name, subject, stepsOfItem) => {
    const promisesOf = async (count: number) => {
      const cutAt = count * stepsOfItem + 1
      const script = name === 'a rollback' ? failingAt('last') : {}
      const { end } = await play(subject, itemsOf(count), {
        ...script,
        at: (n) => (n === cutAt ? 'cut' : 'go'),
      })
      if (end.kind !== 'cut') throw new Error(`The run ended as ${end.kind}.`)
      let promises = 0
      const stop = promiseHooks.onInit(() => void promises++)
      const { world } = await play(subject, itemsOf(count), script, end.state).finally(() => stop())
      expect(world.calls).toHaveLength(1)
      return promises
    }
    expect(await promisesOf(100)).toBeLessThan((await promisesOf(10)) + 10)
  })
})

describe('people see', () => {
  test('every line of a run with fewer than 1,000', async () => {
    const { world } = await play(loopOf([change]), itemsOf(498))
    expect(world.views.at(-1)?.steps).toHaveLength(998)
  })

  test('a longer loop folded, with the items that failed', async () => {
    const subject = loopOf([uses('a', 'do', {}, { onFailure: 'continue' })])
    const { world } = await play(subject, itemsOf(600), { answers: { 'all[i7]/a': ['failed'] } })
    const view = world.views.find(({ steps }) =>
      steps.some(({ step, status }) => step === 'all[i300]/a' && status === 'running'),
    )
    const items = view && { ...view, steps: view.steps.filter(({ depth }) => depth === 1) }
    expect(lines(items)).toEqual([
      'done 295 more items',
      ...['i7', 'i296', 'i297', 'i298', 'i299'].map((item) => `done ${item}`),
      'running i300',
      'pending i301',
      'pending i302',
      'pending 297 more items',
    ])
    expect(view?.steps.find(({ step }) => step === 'all[i7]/a')?.status).toBe('failed')
    expect(Math.max(...world.views.map(({ steps }) => steps.length))).toBeLessThan(25)
  })

  test('what a rollback has undone, and which items it never reached', async () => {
    const { end, world } = await play(
      loopOf([change], { maxParallel: 5 }),
      itemsOf(900),
      failingAt('all[i200]/a'),
    )
    const done = world.called.filter((step) => step.endsWith('/a'))
    expect(end).toMatchObject({ kind: 'rolledBack', tally: { done: [] } })
    expect(world.called).toHaveLength(done.length * 2)
    expect(world.waits[0]?.takesBack.slice(9)).toEqual([`and ${done.length - 9} more`])
    expect(lines(world.views.at(-1))).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/^undone \d+ more/),
        expect.stringMatching(/^pending 6\d\d more/),
      ]),
    )
  })
})

const planOf = async (subject: Program, list: readonly Json[]) => {
  let previews = 0
  const preview = async () => ({ changes: [], complete: ++previews > 0 })
  const ports = { read: async () => ({}), preview, report: () => undefined }
  const plan = await makePlan({
    program: subject,
    given: { inputs: { list }, run: {} },
    ports,
    longLoops: true,
  })
  return { plan, previews }
}

describe('too many items', () => {
  const early = (loop: ReturnType<typeof forEach>) => program('long', [uses('first', 'do'), loop])

  test('in an input are refused before the first step, and in the plan', async () => {
    const subject = early(forEach('all', 'inputs.list', [change]))
    const why =
      'A loop can have at most 10000 items, but this one has 10001. Split the list across several runs.'
    const { end, world } = await play(subject, itemsOf(10_001))
    expect([end, world.called]).toMatchObject([
      { kind: 'failed', failure: { step: 'all', message: why } },
      [],
    ])
    expect((await planOf(subject, itemsOf(10_001))).plan.verdict).toMatchObject({ kind: 'refused', why })
  })

  test('in loops inside each other are refused before the first item', async () => {
    const subject = loopOf([forEach('inner', 'inputs.list', [change])])
    const { world } = await play(subject, itemsOf(300))
    expect([world.called, world.waits[0]?.failure.message]).toEqual([
      [],
      expect.stringMatching(/100000 steps.* 180000/),
    ])
  })
})

test('a plan that is full says which items it leaves out', async () => {
  const subject = program('long', [
    forEach('all', 'inputs.list', [change, set('s', { last: '${{ item }}' })]),
    uses('last', 'do', { what: '${{ vars.last }}' }),
  ])
  const { plan, previews } = await planOf(subject, itemsOf(10_000))
  expect(previews).toBeLessThan(1000)
  expect(
    plan.steps.slice(-4).map(({ step, happens, certainty }) => `${step} ${happens} ${certainty}`),
  ).toEqual([
    'all[…] yes unknown',
    'all[…]/a perhaps unknown',
    'all[…]/s perhaps unknown',
    'last yes unknown',
  ])
  expect(plan.open[0]).toMatch(/^The 9333 more items of .*: the plan is too large to list every item\.$/)
})

test('the preflight has the changes of all items', async () => {
  const run = { id: 'a', key: 'a', runbook: 'long', hash: '' }
  const request = {
    run,
    program: loopOf([change]),
    inputs: { list: itemsOf(1200) },
    startedAt: '',
    ended: {},
  }
  expect(await findUpcomingChanges(request, async () => ({}))).toHaveLength(1201)
})
