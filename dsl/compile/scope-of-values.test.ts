import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { render } from '../expression/expression.ts'
import { compileSnippet } from './compile-snippet.ts'
import { compileRunbook } from './compile.ts'
import { scopeOfValues, specsOfInputs } from './scope-of-values.ts'

const read = (id: string, type: string) =>
  `  - { id: ${id}, uses: host.run.read, with: { host: h1, run: [a], returns: { json: ${type} } } }`

const compiled = compileRunbook({
  file: 'own.yaml',
  catalogue,
  text: `runbook: 1
name: own
title: Own
inputs: { limit: { type: integer, required: false } }
steps:
${read('load', '{ mean: number }')}
${read('edited', 'integer')}`,
})
const program = compiled.ok ? compiled.value : undefined

const values = {
  inputs: { limit: null },
  steps: { load: { returned: { mean: 3 } }, edited: { returned: 'text' }, consent: { by: 'ada' } },
  vars: { ports: { h1: 80 }, done: [] },
  host: 'h1',
}

test.each([
  ['steps.load.returned.mean / 2.0', 1.5],
  ['steps.load.returned.maen', 'Did you mean "mean"?'],
  ['steps.edited.returned + "!"', 'text!'],
  ['steps.consent.bye', 'Did you mean "by"?'],
  ['inputs.limit == null ? 1 : inputs.limit', 1],
  ['vars.ports[host] + 1', 81],
  ['vars.done + [host]', ['h1']],
  ['host + 1', 'Convert the other side with string(…).'],
])('%s gives %j', (text, expected) => {
  const scope = scopeOfValues(values, specsOfInputs(values.inputs, program), program, catalogue)
  const result = compileSnippet('expression', text, scope)
  expect(result.ok ? render(result.value.template, values) : result.problems[0]?.hint).toEqual(expected)
})
