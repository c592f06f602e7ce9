import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import { ScriptedWorld } from '../../test/replay/scripted-world.ts'
import type { DecisionKind } from '../contract/ports.ts'
import { interpret } from './interpreter.ts'

const onFailure = 'onFailure: rollbackUntilApproved'
const change = (id: string) =>
  `{ id: ${id}, uses: service.enable, with: { host: h1 }, undo: service.disable, ${onFailure} }`
const ask = (id: string, revision: number) =>
  `{ id: ${id}, name: ${id}, approve: { consequences: [{ kind: loss, text: t, code: ${id} }], covers: { harm: data-loss, revision: ${revision} } }, ${onFailure} }`

test.each<[string, string[], DecisionKind[], string[], string]>([
  ['a failure before the approval rolls back', [change('bad'), ask('ok', 5)], [], [], 'rolledBack'],
  ['a rejection rolls back', [ask('ok', 5)], ['reject'], ['ok'], 'rolledBack'],
  [
    'a failure after it pauses, so that the step can be retried',
    [ask('ok', 5), change('bad')],
    ['approve', 'retry'],
    ['ok', 'bad'],
    'done',
  ],
  [
    'the rejection of a later question rolls back',
    [ask('ok', 5), ask('more', 4)],
    ['approve', 'reject'],
    ['ok', 'more'],
    'rolledBack',
  ],
])('with rollbackUntilApproved, %s', async (_, steps, decisions, waits, kind) => {
  const text = `runbook: 1\nname: b\ntitle: B\nquorum: lost\ninputs: { cluster: { type: cluster } }\nsteps: [${[change('first'), ...steps].join()}]\n`
  const compiled = compileRunbook({ file: 'b.yaml', text, catalogue })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  const world = new ScriptedWorld({
    answers: { bad: ['refused', { output: {} }] },
    decide: (_waiting, number) => decisions[number - 1] ?? 'abort',
  })
  const end = await interpret(compiled.value, { inputs: { cluster: 'demo' }, run: {} }, world)
  expect([world.waits.map(({ failure }) => failure.step), end.kind]).toEqual([waits, kind])
})
