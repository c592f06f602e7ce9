import { expect, test } from '@jest/globals'
import { canBeHandedOver } from './history.ts'

const most = 2 * 2 ** 20 - 16 * 2 ** 10

test.each([
  ['ASCII', 'x', 1],
  ['two bytes a letter', 'é', 2],
  ['three', '雪', 3],
  ['four for two units', '🐘', 4],
])('what a new execution is given is counted in bytes: %s', (_what, letter, bytes) => {
  // Leave 4 bytes for the two quotes and `{}`.
  const room = most - 4
  const text = letter.repeat(Math.floor(room / bytes))
  expect(new TextEncoder().encode(text).length).toBeLessThanOrEqual(room)
  expect(canBeHandedOver({}, text)).toBe(true)
  expect(canBeHandedOver({}, `${text}${letter}`)).toBe(false)
})

test('an input that was not given takes no room', () => expect(canBeHandedOver(undefined, {})).toBe(true))
