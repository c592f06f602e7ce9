import { expect, test } from '@jest/globals'
import { fileDifference } from './file-difference.ts'

test.each([
  [59, '+ x'],
  [60, '… 1 more line'],
  [61, '… 2 more lines'],
])('the diff for a new file of %i lines ends with "%s"', (lines, last) => {
  expect(fileDifference(undefined, { content: 'x\n'.repeat(lines) }).at(-1)).toBe(last)
})
