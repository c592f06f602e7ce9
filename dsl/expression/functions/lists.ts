import { canonicalText } from '../../util/canonical.ts'
import { fromCel } from './cel-values.ts'
import { reserveList, spend, spendOn } from './work.ts'
import { free, type FunctionSpec } from './function-spec.ts'
import { compare, sortedByKeys } from './order.ts'

type List = readonly unknown[]

export const lists: readonly FunctionSpec[] = [
  {
    signatures: ['size(list): int', 'list.size(): int'],
    does: 'The number of items. `x in list` looks for one, and `+` joins two lists.',
    examples: [['size(["a"] + ["b"])', 2]],
  },
  {
    signatures: ['range(int): list<int>', 'range(int, int): list<int>'],
    does: 'The numbers from 0, or from the first one, up to the last one, which is left out.',
    examples: [
      ['range(3)', [0, 1, 2]],
      ['range(1, 3)', [1, 2]],
    ],
    run: (first: bigint, second?: bigint) => (second === undefined ? range(0n, first) : range(first, second)),
  },
  {
    signatures: ['list<T>.first(): T'],
    does: 'The first item. An empty list is an error.',
    examples: [['["a", "b"].first()', 'a']],
    run: (list: List) => filled(list, 'first')[0],
    cost: free,
  },
  {
    signatures: ['list<T>.last(): T'],
    does: 'The last item. An empty list is an error.',
    examples: [['["a", "b"].last()', 'b']],
    run: (list: List) => filled(list, 'last').at(-1),
    cost: free,
  },
  {
    signatures: ['list<T>.slice(int, int): list<T>'],
    does: 'The items from one place up to another, which is left out. A place outside the list is an error.',
    examples: [['["a", "b", "c"].slice(1, 3)', ['b', 'c']]],
    run(list: List, from: bigint, to: bigint) {
      if (from < 0n || to < from || to > list.length)
        throw new Error(`slice(${from}, ${to}) does not fit a list of ${list.length} items`)
      return copied(list.slice(Number(from), Number(to)))
    },
    cost: free,
  },
  {
    signatures: ['list<T>.take(int): list<T>'],
    does: 'The first items, at most so many.',
    examples: [['["a", "b"].take(5)', ['a', 'b']]],
    run: (list: List, most: bigint) => copied(list.slice(0, atLeast(0, most, 'take'))),
    cost: free,
  },
  {
    signatures: ['list<T>.batches(int): list<list<T>>'],
    does: 'Lists of so many items each. The last one has the rest.',
    examples: [['[1, 2, 3].batches(2)', [[1, 2], [3]]]],
    run(list: List, each: bigint) {
      const size = atLeast(1, each, 'batches')
      const length = Math.ceil(list.length / size)
      return Array.from({ length }, (_, at) => list.slice(at * size, (at + 1) * size))
    },
    cost: spendOnItems,
  },
  {
    signatures: ['list<list<T>>.flatten(): list<T>'],
    does: 'The items of all inner lists.',
    examples: [['[[1, 2], [3]].flatten()', [1, 2, 3]]],
    run(list: List) {
      reserveList(list.reduce<number>((count, item) => count + (Array.isArray(item) ? item.length : 1), 0))
      return list.flat()
    },
    cost: spendOnItems,
  },
  {
    signatures: ['list<T>.distinct(): list<T>'],
    does: 'Each item once, where it occurs first.',
    examples: [['["b", "a", "b"].distinct()', ['b', 'a']]],
    run: (list: List) => [...new Map(list.map((item) => [canonicalText(fromCel(item)), item])).values()],
    cost: (values) => spendOn(values, 20),
  },
  {
    signatures: ['list<T>.sort(): list<T>'],
    does: 'The items in ascending order.',
    examples: [['[3, 1, 2].sort()', [1, 2, 3]]],
    run: (list: List) => sortedByKeys(list, list),
    cost: spendOnItems,
  },
  {
    signatures: ['list<T>.reverse(): list<T>'],
    does: 'The items from the last to the first.',
    examples: [['[1, 2, 3].reverse()', [3, 2, 1]]],
    run: (list: List) => list.toReversed(),
    cost: spendOnItems,
  },
  {
    signatures: ['list<T>.min(): T'],
    does: 'The least item. An empty list is an error.',
    examples: [['[3, 1, 2].min()', 1]],
    run: (list: List) => filled(list, 'min').reduce((a, b) => (compare(b, a) < 0 ? b : a)),
    cost: free,
  },
  {
    signatures: ['list<T>.max(): T'],
    does: 'The greatest item. An empty list is an error.',
    examples: [['[3, 1, 2].max()', 3]],
    run: (list: List) => filled(list, 'max').reduce((a, b) => (compare(b, a) > 0 ? b : a)),
    cost: free,
  },
  {
    signatures: ['list<T>.sum(): T'],
    does: 'The sum of numbers. That of an empty list is the int 0.',
    examples: [
      ['[1, 2].sum()', 3],
      ['[0.5, 1.0].sum()', 1.5],
    ],
    run: (list: List) => list.reduce(plus, 0n),
    cost: spendOnItems,
  },
]

function spendOnItems([list]: List): void {
  spend(Array.isArray(list) ? 4 * list.length : 0)
}

function copied(list: List): List {
  spend(list.length)
  return list
}

function filled(list: List, name: string): List {
  if (list.length === 0) throw new Error(`"${name}" needs a list that is not empty`)
  return list
}

function atLeast(least: number, count: bigint, name: string): number {
  if (count < least) throw new Error(`"${name}" needs a number of at least ${least}, not ${count}`)
  return Number(count)
}

function range(from: bigint, to: bigint): List {
  const length = Math.max(0, Number(to - from))
  reserveList(length)
  spend(4 * length)
  return Array.from({ length }, (_, at) => from + BigInt(at))
}

function plus(sum: unknown, item: unknown): bigint | number {
  if (typeof item !== 'bigint' && typeof item !== 'number') throw new Error('"sum" needs a list of numbers')
  if (typeof sum !== 'bigint' || typeof item !== 'bigint') return Number(sum) + Number(item)
  if (BigInt.asIntN(64, sum + item) !== sum + item) throw new Error('integer overflow')
  return sum + item
}
