import { expect, test } from '@jest/globals'
import { evaluate } from '../../dsl/expression/expression.ts'
import { initialValues } from './initial-values.ts'
import { Scope } from './scope.ts'

// A loop's cost is counted before its first iteration, so this costs about 20 million steps but runs instantly.
const source = '[range(2000)].all(x, x.all(a, x.exists(b, true)))'

function evaluatedIn(run: Omit<Parameters<typeof initialValues>[0], 'inputs'>) {
  const scope = Scope.of(initialValues({ inputs: {}, ...run }, { id: 'id', runbook: 'r' }, '')).forCall({})
  return evaluate({ source, at: { line: 1, column: 1 }, roots: [] }, scope.values())
}

test('a run keeps the limit of work that it began with, also in a called runbook', () => {
  expect(evaluatedIn({ longLoops: true, expressionSteps: 50_000_000 })).toBe(true)
  expect(() => evaluatedIn({ longLoops: true })).toThrow('10,000,000 evaluation steps')
  expect(evaluatedIn({})).toBe(true)
})
