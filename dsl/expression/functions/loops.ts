import type { FunctionSpec } from './function-spec.ts'

/** These are macros: the first argument is the loop variable, and the others are evaluated for each item. */
export const loops: readonly FunctionSpec[] = [
  {
    signatures: ['list.all(x, condition): bool'],
    does: 'Tests whether the condition is true for every item. Returns true for an empty list.',
    examples: [['[1, 2].all(n, n > 0)', true]],
  },
  {
    signatures: ['list.exists(x, condition): bool', 'list.exists_one(x, condition): bool'],
    does: 'Tests whether the condition is true for at least one item (`exists`) or exactly one (`exists_one`).',
    examples: [
      ['[1, 2].exists(n, n > 0)', true],
      ['[1, 2].exists_one(n, n > 0)', false],
    ],
  },
  {
    signatures: ['list.filter(x, condition): list'],
    does: 'Returns the items that satisfy the condition.',
    examples: [['[1, 2, 3].filter(n, n != 2)', [1, 3]]],
  },
  {
    signatures: ['list.map(x, value): list', 'list.map(x, condition, value): list'],
    does: 'Maps each item to a value. With a condition, only the items that satisfy it are included.',
    examples: [['[1, 2].map(n, n * 10)', [10, 20]]],
  },
  {
    signatures: ['list.sortedBy(x, key): list', 'list.sortBy(x, key): list'],
    does: 'Sorts the items by key in ascending order, with false before true. Items with equal keys keep their order. A key can be a list.',
    examples: [
      ['["bb", "a"].sortedBy(s, size(s))', ['a', 'bb']],
      ['[1, 2].sortBy(n, -n)', [2, 1]],
    ],
  },
]
