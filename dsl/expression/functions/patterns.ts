import { patternOf, type Pattern } from '../../util/pattern.ts'
import { spend } from './work.ts'
import { free, type FunctionSpec } from './function-spec.ts'

export const patterns: readonly FunctionSpec[] = [
  {
    signatures: ['string.matches(string): bool'],
    does: 'Whether the pattern occurs in the text. Write `^` and `$` for the whole text, and `(?i)` in front to ignore case. A pattern is a literal of at most 200 characters in the syntax of JavaScript, without back-references and look-around. In `r"…"` a backslash needs no second one.',
    examples: [[String.raw`"etcd-12".matches(r"^etcd-\d+$")`, true]],
    instead: ([text, source]) => paidFor(text, source).occursIn(String(text)),
    cost: free,
  },
  {
    signatures: ['string.extract(string): string'],
    does: 'What the first group of the pattern matches, or the pattern itself if it has no group. A text without a match is an error.',
    examples: [['"etcd Version: 3.5.21".extract("Version: ([0-9.]+)")', '3.5.21']],
    run(text: string, source: string) {
      const found = paidFor(text, source).extract(text)
      if (found === undefined) throw new Error(`the text does not match ${source}`)
      return found
    },
    cost: free,
  },
]

function paidFor(text: unknown, source: unknown): Pattern {
  if (typeof text !== 'string') throw new Error('a pattern needs a string')
  const pattern = patternOf(String(source))
  spend(((text.length + 10) * pattern.size) / 2)
  return pattern
}
