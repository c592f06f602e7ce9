import { expect, test } from '@jest/globals'
import { RunScopes, withinLimit } from './run-scopes.ts'

const values = { inputs: { n: 1 }, steps: { a: 'x'.repeat(300), b: 'y' }, item: 'z'.repeat(200) }

test.each([
  [1000, values, []],
  [400, { ...values, steps: { b: 'y' } }, ['steps.a']],
  [100, { inputs: { n: 1 }, steps: { b: 'y' } }, ['steps.a', 'item']],
])('within %i characters, the largest values are left out and named', (most, kept, leftOut) => {
  expect(withinLimit(values, most)).toEqual({ values: kept, leftOut })
})

test('a step that cannot read the top level comes with its values', () => {
  const scopes = new RunScopes()
  const [top, called] = [{ steps: { before: 1 } }, { steps: { own: 2 } }]
  scopes.reach('', () => top)
  scopes.reach('roll[a]', () => ({ ...top, item: 'a' }))
  scopes.reach('roll[a]/stop', () => called)
  expect(scopes.at()).toEqual({
    step: 'roll[a]/stop',
    values: called,
    leftOut: [],
    top: { values: top, leftOut: [] },
  })
  expect(scopes.at('roll[a]')).not.toHaveProperty('top')
})
