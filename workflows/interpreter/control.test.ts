import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import type { Json } from '../../dsl/program/program.ts'
import { shownSteps } from '../../dsl/program/shown-steps.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { Cut, type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import type { RunState } from '../contract/ports.ts'
import { makePlan } from '../plan/planner.ts'
import { interpret } from './interpreter.ts'

const early = `part: 1
name: an.early
steps:
  - { end: enough }
  - { id: never, uses: etcd.inspect, with: { cluster: demo } }
outputs: { leader: '\${{ steps.never.leader }}' }
`

function programOf(rest: string) {
  const text = `runbook: 1\nname: a-book\ntitle: t\ninputs: { cluster: { type: cluster }, n: { type: integer } }\n${rest}`
  const library = new Map([['an.early', { file: 'early.yaml', text: early }]])
  const result = compileRunbook({ file: 'a.yaml', text, catalogue, library })
  if (!result.ok) throw new Error(printProblems(result.problems, new Map([['a.yaml', text]])))
  return result.value
}

const given = { inputs: { cluster: 'demo', n: 2 }, run: { id: 'a', runbook: 'a-book', startedAt: '' } }

/** Runs a runbook once uninterrupted and once with continue-as-new at every second boundary. Results must match. */
async function run(rest: string, script: Script = {}) {
  const program = programOf(rest)
  const world = new ScriptedWorld(script)
  const end = await interpret(program, given, world)
  const cut = new ScriptedWorld({ ...script, at: (boundary) => (boundary % 2 === 0 ? 'cut' : 'go') })
  const goOn = (state?: RunState): Promise<unknown> =>
    interpret(program, given, cut, state).catch((error: unknown) => {
      if (error instanceof Cut) return goOn(error.state)
      throw error
    })
  // These ports cannot continue as new inside branches.
  if (!rest.includes('batch')) expect([await goOn(), cut.called]).toEqual([end, world.called])
  return { end, world, called: world.called }
}

async function plan(rest: string, output: Json = {}) {
  const ports = {
    read: async () => output,
    preview: async () => ({ changes: [], complete: true }),
    report: () => undefined,
  }
  const { steps, verdict } = await makePlan({ program: programOf(rest), given, ports })
  const lines = shownSteps(steps).map(({ depth, summary, said }) =>
    [' '.repeat(depth) + summary, said].filter(Boolean).join(' / '),
  )
  return { verdict, lines, happens: Object.fromEntries(steps.map((step) => [step.step, step.happens])) }
}

const checked = `checks: [{ id: look, uses: etcd.inspect, else: Not now }]
steps: [{ phase: Back up }, { id: backup, uses: etcd.backup }]`

test('a check that finds problems ends the run and the plan', async () => {
  const output = { problems: ['A is down.', 'B too.'] }
  const { end, called } = await run(checked, { answers: { look: [{ output }] } })
  expect(end).toMatchObject({ kind: 'failed', failure: { message: 'Not now: A is down. B too.' } })
  expect(called).toEqual(['look'])
  expect((await plan(checked, output)).verdict).toMatchObject({
    kind: 'refused',
    why: 'Not now: A is down. B too.',
  })
})

test('phases are shown above their steps, and are not in their paths', async () => {
  const { world } = await run(checked)
  expect(world.views.at(-1)?.steps.map(({ step, depth, status }) => `${depth} ${step} ${status}`)).toEqual([
    '0 phase-0 done',
    '1 look done',
    '0 phase-2 done',
    '1 backup done',
  ])
})

test('a batch begins when the one before it has ended, and a rollback undoes all', async () => {
  const { end, called } = await run(
    `steps:
  - id: web
    forEach: '["a", "b", "c"]'
    batch: \${{ inputs.n }}
    with: { host: '\${{ item }}' }
    steps: [{ id: on, uses: service.enable, undo: service.disable }, { id: up, uses: service.start }]`,
    { answers: { 'web[2]/web[c]/up': ['refused'] }, decide: () => 'rollback' },
  )
  expect(called.map((path) => path.replace(/^web\[\d\]\/web|\/uses-1/g, '')).join(' ')).toBe(
    '[a]/on [b]/on [a]/up [b]/up [c]/on [c]/up [c]/on/undo [b]/on/undo [a]/on/undo',
  )
  expect(end.kind).toBe('rolledBack')
})

test.each(['batch', 'maxParallel'])('a %s of 0 is refused in the plan and in the run', async (key) => {
  const rest = `steps: [{ forEach: '[1]', ${key}: '\${{ inputs.n - 2 }}', onFailure: fail, steps: [{ uses: etcd.backup }] }]`
  const why = `"${key}" must be a positive integer, not 0`
  expect((await plan(rest)).verdict).toMatchObject({ why })
  expect((await run(rest)).end).toMatchObject({ failure: { message: why } })
})

const repeated = `steps:
  - id: fix
    repeat: 3
    every: 5s
    until: steps.look.healthy
    else: still \${{ steps.look.leader }}
    steps: [{ id: change, uses: etcd.backup }, { id: look, uses: etcd.inspect }]
outputs: { leader: '\${{ steps.look.leader }}' }`
const healthyAt = (round: number): Script => ({
  answer: (path) => ({ output: { healthy: path === `fix[${round}]/look`, leader: path } }),
})

test.each([1, 2, 3])('repeat ends after round %i, whose outputs later steps read', async (round) => {
  const { end, world } = await run(repeated, healthyAt(round))
  expect(end).toEqual({ kind: 'done', outputs: { leader: `fix[${round}]/look` } })
  expect([world.calls.length, world.sleeps]).toEqual([
    2 * round,
    Array.from({ length: round - 1 }, () => 5000),
  ])
})

test('repeat fails after its last round', async () => {
  const { world } = await run(repeated, healthyAt(4))
  expect([world.calls.length, world.waits[0]?.failure.message]).toEqual([6, 'still fix[3]/look'])
})

test.each([
  [1, 'pick/case-1/one'],
  [2, 'pick/case-2/two'],
  [3, 'pick/case-3/other'],
])('switch runs one case for %i, although that changes the value', async (value, path) => {
  const { called } = await run(`steps:
  - set: { n: ${value} }
  - id: pick
    switch: vars.n
    cases:
      1: [{ id: one, uses: etcd.backup }, { set: { n: 2 } }]
      2: [{ id: two, uses: etcd.backup }, { set: { n: 3 } }]
    else: [{ id: other, uses: etcd.backup }]`)
  expect(called).toEqual([path])
})

const ending = `steps:
  - id: look
    uses: etcd.inspect
  - id: all
    forEach: '[1, 2, 3]'
    steps:
      - { if: 'steps.look.healthy && item == 2', end: 'false alarm at \${{ item }}' }
      - { id: work, uses: etcd.inspect }
    always: [{ id: tidy, uses: etcd.inspect }]
  - { id: backup, uses: etcd.backup }
outputs: { healthy: '\${{ steps.look.healthy }}', path: '\${{ steps.backup.path }}' }`

test('end leaves out the rest, but not "always"', async () => {
  const { end, called } = await run(ending, { answers: { look: [{ output: { healthy: true } }] } })
  expect(called).toEqual(['look', 'all[1]/work', 'all/always/tidy'])
  expect(end).toEqual({ kind: 'done', message: 'false alarm at 2', outputs: { healthy: true, path: null } })
})

test('a plan says whether the steps after an end happen', async () => {
  expect((await plan(ending, { healthy: true })).happens).toMatchObject({
    backup: 'no',
    'all/always/tidy': 'yes',
  })
  expect((await plan(ending, { healthy: false })).happens).toMatchObject({ backup: 'yes' })
  expect((await plan(ending, {})).verdict.kind).toBe('refused')
  const afterChange =
    'steps: [{ id: a, uses: etcd.backup }, { if: steps.a.path == "", end: no }, { id: b, uses: etcd.backup }]'
  expect((await plan(afterChange)).happens).toMatchObject({ b: 'perhaps' })
})

test('an end in a called runbook ends only that one', async () => {
  const { end, called } = await run(`steps: [{ id: a, call: an.early }, { id: b, uses: etcd.backup }]
outputs: { none: '\${{ steps.a.leader == null }}' }`)
  expect([end, called]).toEqual([{ kind: 'done', outputs: { none: true } }, ['b']])
})

test('a timeout may come from an input', async () => {
  const { world } = await run(`steps:
  - { uses: etcd.backup, timeout: '\${{ inputs.n * 1000 }}' }
  - { gate: etcd.inspect, until: true, timeout: '\${{ inputs.n * 2000 }}' }`)
  expect(world.calls.map(({ gate, timeoutMs }) => gate?.timeoutMs ?? timeoutMs)).toEqual([2000, 4000])
})

test('a plan names batches, the pace of a loop, commands and questions', async () => {
  const steps =
    "[{ uses: host.run.change, with: { host: '${{ h }}', run: [/bin/ctl, stop, '${{ h }}', now, really] } }]"
  const { lines } = await plan(`steps:
  - { forEach: [a, b, c], as: h, batch: '\${{ inputs.n }}', steps: ${steps} }
  - { forEach: [a, b, c], as: h, maxParallel: 2, steps: [{ wait: 1s }] }
  - ask: { message: Which one? }`)
  expect(lines.slice(0, 4)).toEqual([
    'for each h, in batches of 2',
    ' batch 1',
    '  a',
    '   a: run a command: ctl stop a now …',
  ])
  expect(lines).toEqual(expect.arrayContaining(['for each h / 2 at a time', 'question: Which one?']))
})

test('an end does not hide that an output cannot be computed', async () => {
  const { end } = await run("steps: [{ end: enough }]\noutputs: { n: '${{ 1 / (inputs.n - 2) }}' }")
  expect(end).toMatchObject({ kind: 'failed', failure: { summary: 'outputs' } })
})

test('nothing runs or waits in a run that was aborted', async () => {
  const { world } = await run(
    'steps: [{ phase: All }, { id: all, forEach: [a, b], as: x, steps: [{ id: backup, uses: etcd.backup }] }]',
    { answers: { 'all[a]/backup': ['failed'] } },
  )
  expect(world.views.at(-1)?.steps.map(({ status }) => status)).toEqual([
    'failed',
    'failed',
    'failed',
    'failed',
    'pending',
    'pending',
  ])
})
