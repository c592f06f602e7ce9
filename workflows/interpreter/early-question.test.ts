import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import { type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import type { ActionCall, Decision, DecisionKind } from '../contract/ports.ts'
import { interpret } from './interpreter.ts'

const ask = (id: string, revision: number, code: string, more = '') =>
  `{ id: ${id}, name: ${id}, onFailure: rollback, approve: { covers: { harm: data-loss, revision: ${revision} }, consequences: [{ kind: loss, text: t, code: ${code} }]${more} } }`
const change = (id: string, more = 'onFailure: rollback') =>
  `{ id: ${id}, uses: service.enable, with: { host: h1 }, undo: service.disable, ${more} }`
const [early, same] = [ask('early', 5, 'a', ', early: true'), ask('late', 5, 'a')]
const stop = '{ id: stop, uses: service.stop, with: { host: h1 } }'

function compile(...steps: readonly string[]) {
  const text = `runbook: 1\nname: b\ntitle: B\nquorum: lost\ninputs: { cluster: { type: cluster } }\nsteps: [${steps.join()}]\n`
  return compileRunbook({ file: 'b.yaml', text, catalogue })
}

/** Answers the early question during step `one`, or once the run has nothing else to do. */
class EarlyWorld extends ScriptedWorld {
  answer: readonly [DecisionKind, 'during' | 'after'] = ['approve', 'after']
  readonly events: string[] = []

  async decideEarly(isWithdrawn: () => boolean): Promise<Decision | undefined> {
    for (let turns = this.answer[1] === 'during' ? 1 : 50; turns > 0 && !isWithdrawn(); turns--)
      await nextTurn()
    this.events.push(isWithdrawn() ? 'withdrawn' : this.answer[0])
    return isWithdrawn() ? undefined : { kind: this.answer[0], by: 'ada', reason: '' }
  }

  override async call(call: ActionCall) {
    this.events.push(call.undo ? 'undo' : call.step)
    await nextTurn().then(() => nextTurn())
    return super.call(call)
  }
}

async function play(
  answer: EarlyWorld['answer'],
  later: string,
  script: Script = {},
  second = change('two'),
) {
  const compiled = compile(early, change('one'), second, later, stop)
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  const world: EarlyWorld = new EarlyWorld({
    ...script,
    decide({ approval }) {
      world.events.push(approval ? 'asked' : 'retried')
      return approval ? 'approve' : 'retry'
    },
  })
  world.answer = answer
  const end = await interpret(compiled.value, { inputs: { cluster: 'prod' }, run: {} }, world)
  return { end, world, story: [...world.events, end.kind].join(' ') }
}

test.each<[EarlyWorld['answer'], string, string]>([
  [['approve', 'during'], 'one approve two stop done', same],
  [['approve', 'after'], 'one two approve stop done', same],
  [['approve', 'after'], 'one two approve stop done', ask('late', 6, 'a')],
  [['approve', 'during'], 'one approve two asked stop done', ask('late', 4, 'a')],
  [['approve', 'during'], 'one approve two asked stop done', ask('late', 5, 'b')],
  [['approve', 'after'], 'one two withdrawn asked stop done', ask('late', 4, 'a')],
  [['approve', 'after'], 'one two withdrawn asked stop done', ask('late', 5, 'b')],
  [['reject', 'during'], 'one reject undo rolledBack', same],
  [['reject', 'after'], 'one two reject undo undo rolledBack', same],
  [['rollback', 'during'], 'one rollback undo rolledBack', same],
  [['abort', 'during'], 'one abort aborted', same],
])('%j: %s (%#)', async (answer, story, later) => {
  expect((await play(answer, later)).story).toBe(story)
})

test.each<[EarlyWorld['answer'], string, string]>([
  [['approve', 'after'], 'a', 'one two approve stop done'],
  [['approve', 'during'], 'a', 'one approve two stop done'],
  [['approve', 'after'], 'b', 'one withdrawn two approve stop done'],
  [['approve', 'during'], 'b', 'one approve two approve stop done'],
  [['reject', 'during'], 'b', 'one reject undo rolledBack'],
])('%j with a second early question about %s: %s', async (answer, code, story) => {
  const second = `${ask('revised', 5, code, ', early: true')}, ${change('two')}`
  expect((await play(answer, ask('late', 5, code), {}, second)).story).toBe(story)
})

test('the question is shown while a step runs, and a rejection names it', async () => {
  const { end, world } = await play(['reject', 'during'], same)
  const running = world.views.find(({ steps }) =>
    steps.some(({ step, status }) => step === 'one' && status === 'running'),
  )
  expect(running).toMatchObject({ phase: 'waiting', waiting: { ask: 1, failure: { step: 'early' } } })
  expect(end).toMatchObject({ failure: { summary: 'early', code: 'rejected' } })
})

test.each([
  ['rollback', 'one two withdrawn undo rolledBack'],
  ['pause', 'one two withdrawn retried two asked stop done'],
])('a failure with %s withdraws the question', async (onFailure, story) => {
  const second = change('two', `onFailure: ${onFailure}`)
  expect((await play(['approve', 'after'], same, { answers: { two: ['refused'] } }, second)).story).toBe(
    story,
  )
})

test('neither `continue` nor a retry gets past a rejection without a new question', async () => {
  const { story } = await play(['reject', 'during'], same, {}, change('two', 'onFailure: continue'))
  expect(story).toBe('one reject retried two asked stop done')
})

test.each([
  ['without a later question', [early, change('one')]],
  ['with a disruption before the later question', [early, `{ steps: [${stop}] }`, same]],
  ['without consequences', ['{ approve: { message: m, early: true } }', same]],
  ['that expires', [ask('early', 5, 'a', ', early: true, expires: 1h'), same]],
])('an early question %s is refused', (_, steps) => {
  expect(compile(...steps)).toMatchObject({ ok: false, problems: [{ code: 'WRONG_VALUE' }] })
})
