import { expect, test } from '@jest/globals'
import { countOf } from './text.ts'

test.each([
  [0, '0 items'],
  [1, '1 item'],
  [2, '2 items'],
])('a count of %i agrees with its noun', (count, text) => {
  expect(countOf(count, 'item')).toBe(text)
})
