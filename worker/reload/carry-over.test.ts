import { describe, expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import { mapInner } from '../../dsl/program/every-step.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import { fates, inputs, programs, RandomWorld, wills } from '../../test/replay/random-programs.ts'
import { type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import { draws, fc } from '../../test/support/properties.ts'
import type { Reload, RunState, Waiting } from '../../workflows/contract/ports.ts'
import { interpret } from '../../workflows/interpreter/interpreter.ts'
import { keyOfPath } from '../../workflows/interpreter/step-context.ts'
import { questionView } from '../../views/run/question.ts'
import { lineText } from '../../views/run/lines.ts'
import { reloadQuestion } from '../../workflows/interpreter/reload.ts'
import { carryOver } from './carry-over.ts'
import { differenceOf } from './difference.ts'
import { retrace } from './retrace.ts'

const initial = { inputs, run: {} }

function compiled(steps: string): Program {
  const text = `runbook: 1\nname: deploy\ntitle: Deploy\nsteps:\n${steps}`
  const result = compileRunbook({ file: 'deploy.yaml', text, catalogue })
  if (!result.ok) throw new Error(JSON.stringify(result.problems))
  return result.value
}

/** A step that runs a command, and undoes it with `un-COMMAND`. */
const step = (command: string, more = '', host = 'h1') =>
  `{ name: ${command.replace(/\W.*/, '')}, uses: host.run.change, with: { host: ${host}, run: ['${command}'] }, undo: [{ uses: host.run.change, with: { host: ${host}, run: [un-${command.replace(/\W.*/, '')}] } }]${more} }`
const list = (...steps: readonly string[]) => steps.map((one) => `  - ${one}\n`).join('')
const each = (...steps: readonly string[]) =>
  list(`{ id: roll, forEach: '\${{ ["h1", "h2"] }}', as: host, steps: [${steps.join(', ')}] }`)
const onEach = (command: string, more = '') => step(command, more, "'${{ host }}'")

async function carried(before: Program, after: Program, state: RunState, mayEditUndo = false) {
  const traced = async (program: Program) => ({
    program,
    trace: await retrace({ program, initial, state, locked: undefined }),
  })
  return carryOver({ before: await traced(before), after: await traced(after), state, mayEditUndo })
}

/** Runs `before` up to its last question, and goes on with `after`. Returns the commands that follow. */
async function reload(before: string, after: string, script: Script, then: Script = {}) {
  const [first, second] = [new ScriptedWorld(script), new ScriptedWorld(then)]
  await interpret(compiled(before), initial, first)
  const state = first.states.at(-1) as RunState
  const { state: patch, warnings } = await carried(compiled(before), compiled(after), state, !!state.rollback)
  const end = await interpret(compiled(after), initial, second, { ...state, ...patch })
  const commands = second.calls.map((call) => (Object.values(call.with).flat() as string[]).join(' '))
  return { end: end.kind, commands, jobs: second.calls.map((call) => call.job ?? call.step), warnings }
}

const failsAt = (path: string, kind: 'failed' | 'unknown' = 'failed'): Script => ({
  answers: { [path]: [kind] },
})
const plain = list(step('one'), step('two'), step('three typo'), step('four'))

describe('an edit of what has not finished', () => {
  test('goes on from the failed step, as a new job, and keeps every undo', async () => {
    const fixed = plain.replace(' typo', '')
    expect(await reload(plain, fixed, failsAt('uses-3'))).toEqual({
      end: 'done',
      commands: ['h1 three', 'h1 four'],
      jobs: ['uses-3~1', 'uses-4'],
      warnings: [],
    })
    const back = await reload(plain, fixed, failsAt('uses-3'), {
      ...failsAt('uses-4'),
      decide: () => 'rollback',
    })
    expect(back.commands.slice(2)).toEqual(['h1 un-four', 'h1 un-three', 'h1 un-two', 'h1 un-one'])
  })

  test('a failed step that only moves keeps its job, so that it cannot take effect twice', async () => {
    const longer = list(step('one'), step('two'), step('prepare'), step('three typo'), step('four'))
    expect(await reload(plain, longer, failsAt('uses-3', 'unknown'))).toMatchObject({
      commands: ['h1 prepare', 'h1 three typo', 'h1 four'],
      jobs: ['uses-3~1', 'uses-3', 'uses-5'],
      warnings: [],
    })
  })

  test('warns if the old command may still be running', async () => {
    const { warnings } = await reload(plain, plain.replace(' typo', ''), failsAt('uses-3', 'unknown'))
    expect(warnings).toEqual([expect.stringContaining('"three" (deploy.yaml:7)')])
  })

  test.each([
    ['its timeout', each(onEach('stop'), onEach('start', ', timeout: 9m')), 'h2 start'],
    ['a later round only', each(onEach('stop'), onEach('start${{ host == "h2" ? "!" : "" }}')), 'h2 start!'],
  ])('a step that has finished for one host can change %s', async (_, after, command) => {
    const before = each(onEach('stop'), onEach('start'))
    expect((await reload(before, after, failsAt('roll[h2]/uses-2'))).commands).toEqual([command])
  })

  test('parallel branches all go on', async () => {
    const before = list(`{ id: both, parallel: [${step('left typo')}, ${step('right')}] }`, step('last'))
    const after = before.replace(' typo', '')
    expect((await reload(before, after, failsAt('both/uses-1'))).commands).toEqual(['h1 left', 'h1 last'])
  })

  test('an undo can be corrected where the rollback has failed', async () => {
    const script: Script = {
      answers: { 'uses-3': ['failed'], 'uses-2/undo/uses-1': ['failed'] },
      decide: (_, number) => (number === 1 ? 'rollback' : 'abort'),
    }
    expect(await reload(plain, plain.replace('un-two', 'un-2'), script)).toMatchObject({
      end: 'rolledBack',
      commands: ['h1 un-2', 'h1 un-one'],
    })
    await expect(reload(plain, plain.replace('un-three', 'un-3'), script)).rejects.toThrow('has finished')
  })
})

test.each([
  ['a command', plain.replace("['two']", "['2']"), /changes "two" \(deploy.yaml:6\), which has finished/],
  ['an undo', plain.replace('un-one', 'un-1'), /changes the undo of "one"/],
  ['an insertion', list(step('zero')) + plain, /"one" \(deploy.yaml:5\), which has finished/],
  ['a removal', plain.replace(list(step('two')), ''), /"two" \(deploy.yaml:6\), which has finished/],
  ['a condition', plain.replace(step('two'), step('two', ", if: 'false'")), /changes "two"/],
  ['a new id', plain.replace(step('two'), step('two', ', id: two')), /up to "two"/],
  ['the failed step’s undo', list(step('one'), step('two')), /"three" .* must keep its "undo"/],
])('refuses %s, naming the step', async (_, after, why) => {
  await expect(reload(plain, after, failsAt('uses-3'))).rejects.toThrow(why)
})

test.each([
  ['a step that has finished for one host', each(onEach('stop'), onEach('start now')), /"start" for h1/],
  ['a step that one host would miss', each(onEach('stop'), onEach('start'), onEach('more')), /for h2/],
  ['another order', each(onEach('stop'), onEach('start')).replace('"h1", "h2"', '"h2", "h1"'), /for h1/],
])('refuses in a loop: %s', async (_, after, why) => {
  const before = each(onEach('stop'), onEach('start'))
  await expect(reload(before, after, failsAt('roll[h2]/uses-2'))).rejects.toThrow(why)
})

test('the difference names the step, and ignores comments and positions', () => {
  const version = (steps: string) => ({ program: compiled(steps), inputs: {} })
  expect(differenceOf(version(plain), version(`  # A comment\n${plain}`))).toEqual([])
  expect(differenceOf(version(plain), version(plain.replace(' typo', '')))).toEqual([
    '@ deploy.yaml:7, three',
    '    with:',
    '      host: h1',
    '      run:',
    '-       - three typo',
    '+       - three',
    '    undo:',
    '    - uses: host.run.change',
    '      with:',
  ])
})

test('a long difference says what the question leaves out, and the details have all of it', () => {
  const difference = Array.from({ length: 300 }, (_, at) => `+ line ${at}`)
  const failed = { failure: { step: 's', summary: 'deploy' } } as Waiting
  const reload = { difference, warnings: [] as string[] } as unknown as Reload
  const asked = reloadQuestion(failed, { kind: 'retry', by: 'ada', reason: '' }, reload, { sinceMs: 0 })
  const { lead, evidence } = questionView(asked)
  expect(lead.map(lineText).at(-1)).toMatch(/^109 more lines not shown/)
  expect(evidence.map(lineText).at(-1)).toBe(difference.join('\n'))
})

const edited = (key: string) => {
  const edit = (one: Step): Step =>
    one.key === key && one.kind === 'uses'
      ? { ...one, with: { other: { kind: 'literal', value: 1 } } }
      : mapInner(one, edit)
  return edit
}

test('at every question of any run, its own program is accepted, and no edit of a finished action is', async () => {
  await fc.assert(
    fc.asyncProperty(programs, fates, wills, async (program, fate, will) => {
      const world = new RandomWorld(fate, will)
      await interpret(program, initial, world)
      for (const state of world.states) {
        expect((await carried(program, program, state, true)).state.tried).toEqual(state.tried)
        const results = { ...state.results, ...state.rollback?.undone }
        const done = world.calls.findLast(({ step: path, gate }) => !gate && results[path]?.status === 'done')
        if (done === undefined) continue
        const other = { ...program, steps: program.steps.map(edited(keyOfPath(done.step))) }
        await expect(carried(program, other, state, true)).rejects.toThrow('has finished')
      }
    }),
    { numRuns: draws(300) },
  )
})
