import { expect, test } from '@jest/globals'
import { judgeProcess } from './process-state.ts'

test.each([
  ['S 40 1024\n', undefined],
  ['S 873 1024\n', undefined],
  ['S 899 1024\n', 'full'],
  ['T 899 1024\n', 'suspended'],
  ['S 5000 unlimited\n', undefined],
  ['', undefined],
])('the process "%s" has the fault %s', (output, kind) => {
  expect(judgeProcess('h1', output)?.kind).toBe(kind)
})
