import { expect, test } from '@jest/globals'
import { withinLimit } from './run-scopes.ts'

const values = { inputs: { n: 1 }, steps: { a: 'x'.repeat(300), b: 'y' }, item: 'z'.repeat(200) }

test.each([
  [1000, values, []],
  [400, { ...values, steps: { b: 'y' } }, ['steps.a']],
  [100, { inputs: { n: 1 }, steps: { b: 'y' } }, ['steps.a', 'item']],
])('within %i characters, the largest values are left out and named', (most, kept, leftOut) => {
  expect(withinLimit(values, most)).toEqual({ values: kept, leftOut })
})
