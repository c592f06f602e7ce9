import { expect, test } from '@jest/globals'
import { forEach, group, program, undoneBy, uses } from '../../test/replay/build.ts'
import { type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import type { Program } from '../../dsl/program/program.ts'
import type { DecisionKind, FinishedRemedy, RunState, Waiting } from '../contract/ports.ts'
import { interpret } from './interpreter.ts'
import { describeEnd } from './run-end.ts'

/** A world in which a remedy runs instead of the decision on one question. */
class RemediedWorld extends ScriptedWorld {
  readonly #remedies: FinishedRemedy[] = []
  readonly #left: Partial<FinishedRemedy>
  readonly #at: number

  constructor(script: Script, left: Partial<FinishedRemedy>, at: number) {
    super(script)
    this.#left = left
    this.#at = at
  }

  remedies = () => this.#remedies

  override async decide(waiting: Waiting, state: () => RunState) {
    const decision = await super.decide(waiting, state)
    if (this.waits.length !== this.#at) return decision
    const who = {
      run: 'fix-1',
      key: 'k',
      runbook: 'fix',
      by: 'grace',
      outcome: 'done',
      standing: 'All well.',
    }
    const nothing = { changed: [], replaced: [], restarted: [] }
    this.#remedies.push({
      ...who,
      ...nothing,
      tried: Object.keys(state().tried),
      endedMs: this.now(),
      ...this.#left,
    })
    return undefined
  }
}

const on = (id: string, host: string) => undoneBy(uses(id, 'do', { host }), uses('back', 'undo', { host }))
const three = program('p', [on('a', 'h1'), on('b', 'h2'), on('c', 'h3'), on('d', 'h2')])

async function play(
  subject: Program,
  answers: NonNullable<Script['answers']>,
  left: Partial<FinishedRemedy>,
  decisions: readonly DecisionKind[],
  at = 1,
) {
  const world = new RemediedWorld(
    { answers, decide: (_, number) => decisions[number - 1] ?? 'abort' },
    left,
    at,
  )
  const end = await interpret(subject, { inputs: {}, run: {} }, world)
  const undone = world.calls.filter(({ undo }) => undo).map(({ step }) => step.split('/')[0])
  return { world, undone, said: end.kind === 'done' ? 'done' : describeEnd(end) }
}

test('the run asks again under a new number, and says what the remedy did', async () => {
  const { world, said } = await play(three, { c: ['refused'] }, { changed: ['h2'] }, ['abort', 'retry'])
  expect(world.waits.map(({ ask, note }) => [ask, note])).toEqual([
    [1, undefined],
    [2, "Meanwhile, grace ran fix under this run's lock (fix-1: done). It acted on h2. All well."],
  ])
  expect(said).toBe('done')
})

test.each<[string, Partial<FinishedRemedy>, readonly string[]]>([
  ['a remedy that replaced nothing', { changed: ['h2'] }, ['c', 'b', 'a']],
  ['a replaced member', { replaced: ['h2'] }, ['c', 'a']],
  ['a replaced member whose step had failed', { replaced: ['h3'] }, ['b', 'a']],
])('a rollback after %s', async (_, left, expected) => {
  const { world, undone, said } = await play(three, { c: ['failed'] }, left, ['abort', 'rollback'])
  expect(undone).toEqual(expected)
  expect(world.waits[1]?.takesBack).toHaveLength(expected.length)
  expect(said.includes('could not be rolled back: fix (run fix-1) has replaced h')).toBe(expected.length < 3)
})

test('there is no rollback once all data has been replaced', async () => {
  const { world } = await play(three, { c: ['refused'] }, { replaced: 'all' }, [])
  expect(world.waits[1]).toMatchObject({
    offers: ['retry', 'abort'],
    withheld: { rollback: "fix (run fix-1) has replaced the cluster's data since" },
  })
})

test('what the run does to the new member can be undone', async () => {
  const answers = { b: ['failed'], d: ['failed'] } as const
  const { undone } = await play(three, answers, { replaced: ['h2'] }, ['abort', 'retry', 'rollback'])
  expect(undone).toEqual(['d', 'c', 'b', 'a'])
})

test('a rollback that is waiting goes on without the replaced member', async () => {
  const answers = { d: ['refused'], 'c/undo/back': ['failed'] } as const
  const { undone } = await play(three, answers, { replaced: ['h3', 'h1'] }, ['rollback', 'abort', 'retry'], 2)
  expect(undone).toEqual(['c', 'b'])
})

test('an undo that finds its hosts only as it runs skips the replaced one', async () => {
  const everywhere = forEach('each', '["h1", "h2"]', [uses('back', 'undo', { host: '${{ item }}' })])
  const subject = program('p', [undoneBy(group('g', [uses('a', 'do')]), everywhere), uses('b', 'do')])
  const { world } = await play(subject, { b: ['refused'] }, { replaced: ['h1'] }, ['abort', 'rollback'])
  expect(world.calls.filter(({ undo }) => undo).map((call) => call.with['host'])).toEqual(['h2'])
})

test('a run does not go on if a member that it had stopped is running again', async () => {
  const { world, undone } = await play(three, { c: ['refused'] }, { restarted: ['m2'] }, [
    'abort',
    'rollback',
  ])
  expect(world.waits[1]?.offers).toEqual(['rollback', 'abort'])
  expect(undone).toEqual(['b', 'a'])
})
