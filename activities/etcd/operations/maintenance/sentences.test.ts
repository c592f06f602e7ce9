import { expect, test } from '@jest/globals'
import { databaseText, freedText } from './sentences.ts'

test.each([
  [freedText(1536, 2560, 90_000), '1.5 KiB of 2.5 KiB freed in 1m30s'],
  [databaseText('a', 1536, 2560), 'a: 1.5 KiB of a quota of 2.5 KiB'],
  [databaseText('a', 1536, 0), 'a: 1.5 KiB'],
])('%s', (text, expected) => {
  expect(text).toBe(expected)
})
