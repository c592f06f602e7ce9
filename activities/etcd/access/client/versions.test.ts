import { expect, test } from '@jest/globals'
import { hasFix } from './versions.ts'

test.each([
  ['3.4.35', false],
  ['3.5.29', false],
  ['3.5.30', true],
  ['3.6.10', false],
  ['3.6.11', true],
  ['3.7.0', true],
  ['', false],
])('a fix of 3.5.30 and 3.6.11 is in %s: %s', (version, expected) => {
  expect(hasFix(version, ['3.5.30', '3.6.11'])).toBe(expected)
})
