import { expect, test } from '@jest/globals'
import type { Plan } from '../workflows/contract/plan.ts'
import { lineText } from './run/lines.ts'
import { resultLines } from './run/result.ts'
import { changeLines } from './run/plan.ts'

test.each([
  [1, '… and 1 more change, which depends on what the run finds', '1 check before'],
  [2, '… and 2 more changes, which depend on what the run finds', '2 checks before'],
])('a plan counts %i of each kind of step', (length, changes, checks) => {
  const steps = ['change', 'read'].flatMap((effect) =>
    Array.from({ length }, () => ({ effect, summary: '…' })),
  )
  expect(changeLines({ steps } as unknown as Plan)).toEqual([changes, expect.stringContaining(checks)])
})

test.each([
  [21, '• … 1 more output'],
  [22, '• … 2 more outputs'],
])('a result with %i outputs counts the omitted ones', (length, last) => {
  const outputs = Object.fromEntries(Array.from({ length }, (_, at) => [`output${at}`, at]))
  expect(resultLines(outputs).map(lineText).at(-1)).toBe(last)
})
