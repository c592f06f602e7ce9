import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { patternOf, patternProblem } from './pattern.ts'

const atoms = String.raw`a b A - ] } { 😀 . \s \S \w \W \d \. \a \z \p \Q \cJ \c \x61 \x \u00a0 \0 \n [^] [] [a-c] [^a] [\b] [\w-.] [[:alpha:]] [😀] (a|b) (?:a|) (a*)`
const repeats = [
  '',
  '',
  '',
  '*',
  '+',
  '?',
  '*?',
  '{2}',
  '{01,}',
  '{0,2}',
  '{,2}',
  '|',
  '$',
  '^',
  '\\b',
  '\\B',
]
const piece = fc.tuple(fc.constantFrom(...atoms.split(' ')), fc.constantFrom(...repeats))
const letters = [
  'a',
  'b',
  'A',
  'c',
  'z',
  '1',
  '.',
  '-',
  ']',
  '{',
  '\\',
  ' ',
  '\n',
  '\r',
  '\b',
  '\0',
  '\u00A0',
  '\u2028',
  '😀',
]
const text = fc.array(fc.constantFrom(...letters), { maxLength: 4 }).map((some) => some.join(''))

test('a pattern means what it means in JavaScript', () => {
  const pattern = fc.array(piece, { minLength: 1, maxLength: 3 }).map((pieces) => pieces.flat().join(''))
  fc.assert(
    fc.property(pattern, fc.array(text, { minLength: 20, maxLength: 20 }), (source, texts) => {
      const ours = patternOf(source)
      const [part, whole] = [new RegExp(source), new RegExp(`^(?:${source})$`)]
      expect(texts.map((one) => [ours.occursIn(one), ours.isWhole(one)])).toEqual(
        texts.map((one) => [part.test(one), whole.test(one)]),
      )
    }),
    { numRuns: 200 },
  )
})

test.each(['.*.*.*x', '(a+)+x', '(a|a?)*x', `${'a?'.repeat(40)}${'a'.repeat(40)}x`])(
  '%s ends on a long text',
  (source) => expect(patternOf(source).occursIn('a'.repeat(3000))).toBe(false),
)

test('a match keeps surrogate pairs, and case can be ignored', () => {
  expect(patternOf('(?i)NAME=(.+)').extract('name=😀é')).toBe('😀é')
})

test.each([
  ['(a)\\1', 'backreferences'],
  ['a(?=b)', 'lookarounds'],
  ['(', 'Could not parse the pattern'],
  ['(a{100}){100}', 'too much repetition'],
  ['(abcdefgh){1000}', 'too much repetition'],
  ['a'.repeat(201), 'at most 200 characters'],
])('%s is refused', (source, why) => expect(patternProblem(source)).toContain(why))
