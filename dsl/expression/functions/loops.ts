import type { FunctionSpec } from './function-spec.ts'

/** These are macros: the first argument names the item, and the others are evaluated for each item. */
export const loops: readonly FunctionSpec[] = [
  {
    signatures: ['list.all(x, condition): bool'],
    does: 'Whether the condition holds for every item. It does for an empty list.',
    examples: [['[1, 2].all(n, n > 0)', true]],
  },
  {
    signatures: ['list.exists(x, condition): bool', 'list.exists_one(x, condition): bool'],
    does: 'Whether it holds for at least one item, or for exactly one.',
    examples: [
      ['[1, 2].exists(n, n > 0)', true],
      ['[1, 2].exists_one(n, n > 0)', false],
    ],
  },
  {
    signatures: ['list.filter(x, condition): list'],
    does: 'The items for which it holds.',
    examples: [['[1, 2, 3].filter(n, n != 2)', [1, 3]]],
  },
  {
    signatures: ['list.map(x, value): list', 'list.map(x, condition, value): list'],
    does: 'A value for each item, or for each one for which the condition holds.',
    examples: [['[1, 2].map(n, n * 10)', [10, 20]]],
  },
  {
    signatures: ['list.sortedBy(x, key): list', 'list.sortBy(x, key): list'],
    does: 'The items in the ascending order of their keys, false before true. Items with equal keys keep their order. A key may be a list.',
    examples: [
      ['["bb", "a"].sortedBy(s, size(s))', ['a', 'bb']],
      ['[1, 2].sortBy(n, -n)', [2, 1]],
    ],
  },
]
