import type { FunctionSpec } from './function-spec.ts'

export const patterns: readonly FunctionSpec[] = [
  {
    signatures: ['string.matches(string): bool'],
    does: 'Whether the pattern occurs in the text. Write `^` and `$` for the whole text.',
    examples: [['"etcd-12".matches("^etcd-[0-9]+$")', true]],
    instead([text, pattern]) {
      if (typeof text !== 'string') throw new Error('"matches" needs a string')
      if (text.length > 1000) throw new Error('"matches" accepts at most 1000 characters')
      return new RegExp(String(pattern)).test(text)
    },
  },
]
