import { expect, test } from '@jest/globals'
import { scopeFor } from './known-values.ts'

const top = { values: { inputs: { cluster: 'a', soak: 1 }, steps: { before: {} } }, leftOut: ['steps.big'] }
const inCall = { step: 'roll/stop', values: { inputs: { cluster: 'a' }, steps: { own: {} } }, leftOut: [] }

test.each([
  ['steps.before.members.map(m, m.host)', top],
  ['inputs.cluster + string(inputs["soak"])', top],
  ['steps.big', top],
  ['inputs.cluster', inCall],
  ['steps.own', inCall],
  ['steps.typo', inCall],
])('%s gets the scope that has its names', (expression, scope) => {
  expect(scopeFor(expression, { ...inCall, top })).toEqual(scope)
})
