import { expect, test } from '@jest/globals'
import { allOf, no, unknown, unlessProblems, yes } from './answer.ts'

test.each([
  [[], yes],
  [[yes, yes], yes],
  [[yes, no('A.')], no('A.')],
  [[yes, unknown('B.')], unknown('B.')],
  [[unknown('B.'), no('A.'), no('A.')], no('B. A.')],
  [[unknown('B.', 'b'), no('A.', 'a'), no('C.', 'c')], no('B. A. C.', 'a')],
])('allOf(%j) is %j', (answers, expected) => {
  expect(allOf(answers)).toEqual(expected)
})

test('unlessProblems is yes only without a problem', () => {
  expect(unlessProblems([undefined])).toEqual(yes)
  expect(unlessProblems([undefined, 'A.', 'B.'])).toEqual(no('A. B.'))
})
