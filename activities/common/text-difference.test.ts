import { expect, test } from '@jest/globals'
import { textDifference } from './text-difference.ts'

const shown = (before: string, after: string, around?: number) =>
  textDifference(before, after, around).map(([mark, line]) => `${mark}${line}`)

test.each<[string, string, string, readonly string[]]>([
  ['equal texts', 'a\nb', 'a\nb', []],
  ['a changed line', 'a\nb\nc\nd\ne', 'a\nb\nx\nd\ne', [' b', '-c', '+x', ' d']],
  ['an added line', 'a\nb', 'a\nb\nc', [' b', '+c']],
  ['a removed line', 'a\nb\nc', 'b\nc', ['-a', ' b']],
  ['two places', 'a\nb\nc\nd\ne\nf', 'x\nb\nc\nd\ne\ny', ['-a', '+x', ' b', ' e', '-f', '+y']],
])('%s', (_what, before, after, expected) => expect(shown(before, after, 1)).toEqual(expected))

test('a large change is shown as a whole', () => {
  const lines = (word: string) => Array.from({ length: 2500 }, (_, at) => `${word}${at % 7}`).join('\n')
  expect(shown(lines('a'), lines('b'))).toHaveLength(5000)
})
