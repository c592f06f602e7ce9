import { expect, test } from '@jest/globals'
import { requireApproval } from '../../activities/engine/execute/approval.ts'
import { catalogue } from '../../activities/catalogue.ts'
import { RefusedError } from '../../activities/common/failure.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import type { Requirement } from '../../dsl/policy/rules.ts'
import { Cut, type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import type { ActionCall, PolicyPorts, RunState } from '../contract/ports.ts'
import { StepFailure } from './failure.ts'
import { interpret } from './interpreter.ts'
import type { RunEnd } from './run-end.ts'

/** Scripted ports that also run the executor's approval check. */
class CheckedWorld extends ScriptedWorld {
  policy: PolicyPorts | undefined

  override async call(call: ActionCall) {
    const action = catalogue.get(call.action)
    if (!action) throw new Error(call.action)
    const request = { ...call, run: { id: 'r', key: 'k', runbook: 'b', hash: '', cluster: 'prod' } }
    await requireApproval({ action, prepared: action.prepare(call.with), request }).catch(
      (error: unknown) => {
        throw error instanceof RefusedError ? new StepFailure('refused', error.message, error) : error
      },
    )
    return super.call(call)
  }
}

interface Rules {
  readonly acceptsInAdvance?: boolean
  readonly requirements?: readonly Requirement[]
}

/** Runs steps, continuing as new at every boundary. Returns who approved what, and the actions that were done. */
async function play(steps: string, rules: Rules | undefined, decide: Script['decide'] = () => 'approve') {
  const text = `runbook: 1\nname: b\ntitle: B\nquorum: lost\ninputs: { cluster: { type: cluster }, approved: { type: boolean } }\nsteps: [${steps}]\n`
  const compiled = compileRunbook({ file: 'b.yaml', text, catalogue })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  const world = new CheckedWorld({
    decide,
    at: (boundary) => (boundary % 2 === 0 && !steps.includes('maxParallel') ? 'cut' : 'go'),
  })
  const inAdvance: string[] = []
  world.policy = rules && {
    requirements: rules.requirements ?? [],
    approveInAdvance: async (step) =>
      rules.acceptsInAdvance && inAdvance.push(step) ? { kind: 'approve', by: 'ada', reason: '' } : undefined,
  }
  const run = (state?: RunState): Promise<RunEnd> =>
    interpret(compiled.value, { inputs: { cluster: 'prod', approved: true }, run: {} }, world, state).catch(
      (error: unknown) => (error instanceof Cut ? run(error.state) : Promise.reject(error)),
    )
  const { kind } = await run()
  return {
    kind,
    inAdvance,
    asked: world.waits.map(({ failure }) => failure.step),
    done: world.called,
    waits: world.waits,
  }
}

const stop = '{ id: stop, uses: service.stopTogether, with: { hosts: [h1], outage: true } }'
const stopOne = (id: string, more = '') => `{ id: ${id}, uses: service.stop, with: { host: h1 }${more} }`
const force = (revision: number) =>
  `{ id: force, uses: survivor.force, with: { host: h1, loss: { source: h1, revision: ${revision} } } }`
const restore = '{ id: put, uses: etcd.restore, with: { member: m, host: h1, path: /a, initialCluster: c } }'
const ask = (id: string, terms: string) => `{ id: ${id}, approve: { message: m, ${terms} } }`
const loss = (revision: number) => `covers: { harm: data-loss, source: h1, revision: ${revision} }`
const advance = ask('ok', 'inAdvance: inputs.approved, covers: { harm: outage }')
const second = { requirements: [{ name: 'second', harm: 'disruption', people: 2 }] } as const
const told = (id: string, harm: string, ...codes: readonly string[]) =>
  `{ id: ${id}, approve: { covers: { harm: ${harm} }, consequences: [${codes.map((code) => `{ kind: warning, text: t${code && `, code: ${code}`} }`).join(', ')}] } }`
const early = ask('early', 'whenRequired: disruption, covers: { harm: outage }')

test.each<[string, string, Rules | undefined, readonly string[], readonly string[]]>([
  ['without a policy', `${advance}, ${stop}`, undefined, [], []],
  ['without a question in the runbook', stop, {}, ['stop'], []],
  ['after a question without a harm', `${ask('ok', 'people: 1')}, ${stop}`, {}, ['ok', 'stop'], []],
  ['after a question that covers more', `${ask('ok', loss(5))}, ${stop}, ${force(5)}`, {}, ['ok'], []],
  ['if the loss is larger than approved', `${ask('ok', loss(5))}, ${force(4)}`, {}, ['ok', 'force'], []],
  [
    'if the policy accepts an approval in advance',
    `${advance}, ${stop}`,
    { acceptsInAdvance: true },
    [],
    ['ok'],
  ],
  ['if the policy refuses it', `${advance}, ${stop}`, {}, ['ok'], []],
  ['if an earlier approval covers it', `${ask('first', loss(5))}, ${advance}, ${stop}`, {}, ['first'], []],
  [
    'if it would widen what a person approved',
    `${ask('first', loss(5))}, ${ask('ok', `inAdvance: inputs.approved, ${loss(4)}`)}, ${force(4)}`,
    { acceptsInAdvance: true },
    ['first', 'ok'],
    [],
  ],
  ['if only a policy would require one', early, undefined, [], []],
  ['if the policy does not require it', `${early}, ${stopOne('a')}`, {}, [], []],
  ['if a rule requires it', `${early}, ${stopOne('a')}, ${stop}`, second, ['early'], []],
  ['if the required impact is approved', `${stopOne('a')}, ${early}`, second, ['a'], []],
  [
    'about the same consequences',
    `${told('a', 'outage', 'x', 'y')}, ${told('b', 'outage', 'y')}`,
    undefined,
    ['a'],
    [],
  ],
  [
    'about a new consequence',
    `${told('a', 'outage', 'x')}, ${told('b', 'outage', 'x', 'y')}`,
    {},
    ['a', 'b'],
    [],
  ],
  [
    'about a larger impact',
    `${told('a', 'disruption', 'x')}, ${told('b', 'outage', 'x')}`,
    {},
    ['a', 'b'],
    [],
  ],
  [
    'about consequences without a code',
    `${told('a', 'outage', '')}, ${told('b', 'outage', '')}`,
    {},
    ['a', 'b'],
    [],
  ],
  ['for a disruption without a rule', stopOne('a'), {}, [], []],
  ['for two disruptions with a rule', `${stopOne('a')}, ${stopOne('b')}`, second, ['a'], []],
  [
    'for branches that run at once',
    `{ id: all, forEach: '["a", "b", "c"]', as: x, maxParallel: 3, steps: [${restore}] }`,
    {},
    ['all[a]/put'],
    [],
  ],
])('the questions of a run %s', async (_when, steps, rules, asked, inAdvance) => {
  expect(await play(steps, rules)).toMatchObject({ kind: 'done', asked, inAdvance })
})

test('a question carries the harm and the terms of the rule', async () => {
  const { waits } = await play(stopOne('a'), second)
  expect(waits[0]?.approval).toMatchObject({
    harm: { cluster: 'prod', kind: 'disruption' },
    people: 2,
    notRequester: true,
  })
})

test('a question lists the changes that follow it', async () => {
  const loop = `{ forEach: '["x", "y"]', as: item, steps: [${stopOne('e', ", name: 'stop ${{ item }}'")}] }`
  const { waits } = await play(
    `${stopOne('a')}, ${ask('ok', 'people: 1')}, ${stopOne('b', ', name: one')}, ${stopOne('c', ', name: no, if: "!inputs.approved"')}, ${stopOne('d', ', name: two, if: has(steps.b.state)')}, ${loop}`,
    undefined,
  )
  expect(waits[0]?.upcoming).toEqual(['one', 'two (if needed)', 'stop x', 'stop y'])
})

test('`continue` does not pass over a rejection', async () => {
  const played = await play(`${stopOne('a', ', onFailure: continue')}, ${stop}`, second, (_, number) =>
    number === 1 ? 'reject' : 'abort',
  )
  expect(played).toMatchObject({ kind: 'aborted', done: [] })
})
