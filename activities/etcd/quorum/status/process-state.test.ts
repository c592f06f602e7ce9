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

test('a suspended process that is also out of descriptors gets both remedies', () => {
  expect(judgeProcess('h1', 'T 899 1024\n')?.why).toMatch(/kill -CONT.* 899 of 1024 files open/)
  expect(judgeProcess('h1', 'T 40 1024\n')?.why).not.toMatch(/files open/)
})
