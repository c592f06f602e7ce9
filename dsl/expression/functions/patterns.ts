import { patternOf, type Pattern } from '../../util/pattern.ts'
import { spend } from './work.ts'
import { free, type FunctionSpec } from './function-spec.ts'

export const patterns: readonly FunctionSpec[] = [
  {
    signatures: ['string.matches(string): bool'],
    does: 'Tests whether the pattern matches anywhere in the string. Use `^` and `$` to match the whole string, and a leading `(?i)` to ignore case. The pattern must be a literal of at most 200 characters in JavaScript syntax, without backreferences or lookaround. In `r"…"`, backslashes do not need escaping.',
    examples: [[String.raw`"etcd-12".matches(r"^etcd-\d+$")`, true]],
    instead: ([text, source]) => paidFor(text, source).occursIn(String(text)),
    cost: free,
  },
  {
    signatures: ['string.extract(string): string'],
    does: 'Returns the first capture group, or the whole match if the pattern has no group. Fails if there is no match.',
    examples: [['"etcd Version: 3.5.21".extract("Version: ([0-9.]+)")', '3.5.21']],
    run(text: string, source: string) {
      const found = paidFor(text, source).extract(text)
      if (found === undefined) throw new Error(`the string does not match ${source}`)
      return found
    },
    cost: free,
  },
]

function paidFor(text: unknown, source: unknown): Pattern {
  if (typeof text !== 'string') throw new Error('a pattern can only be matched against a string')
  const pattern = patternOf(String(source))
  spend(((text.length + 10) * pattern.size) / 2)
  return pattern
}
