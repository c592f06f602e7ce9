import { canonicalText } from '../../util/canonical.ts'
import { fromCel } from './cel-values.ts'
import { reserveList, spend, spendOn } from './work.ts'
import { free, type FunctionSpec } from './function-spec.ts'
import { compare, sortedByKeys } from './order.ts'
import { countOf } from '../../util/text.ts'

type List = readonly unknown[]

export const lists: readonly FunctionSpec[] = [
  {
    signatures: ['size(list): int', 'list.size(): int'],
    does: 'Returns the number of items. `x in list` tests for membership, and `+` concatenates two lists.',
    examples: [['size(["a"] + ["b"])', 2]],
  },
  {
    signatures: ['range(int): list<int>', 'range(int, int): list<int>'],
    does: 'Returns the integers from the start (inclusive, 0 if omitted) to the end (exclusive).',
    examples: [
      ['range(3)', [0, 1, 2]],
      ['range(1, 3)', [1, 2]],
    ],
    run: (first: bigint, second?: bigint) => (second === undefined ? range(0n, first) : range(first, second)),
  },
  {
    signatures: ['list<T>.first(): T'],
    does: 'Returns the first item. Fails if the list is empty.',
    examples: [['["a", "b"].first()', 'a']],
    run: (list: List) => filled(list, 'first')[0],
    cost: free,
  },
  {
    signatures: ['list<T>.last(): T'],
    does: 'Returns the last item. Fails if the list is empty.',
    examples: [['["a", "b"].last()', 'b']],
    run: (list: List) => filled(list, 'last').at(-1),
    cost: free,
  },
  {
    signatures: ['list<T>.slice(int, int): list<T>'],
    does: 'Returns the items from the start index (inclusive) to the end index (exclusive). Fails if an index is out of range.',
    examples: [['["a", "b", "c"].slice(1, 3)', ['b', 'c']]],
    run(list: List, from: bigint, to: bigint) {
      if (from < 0n || to < from || to > list.length)
        throw new Error(`slice(${from}, ${to}) is out of range for a list of ${countOf(list.length, 'item')}`)
      return copied(list.slice(Number(from), Number(to)))
    },
    cost: free,
  },
  {
    signatures: ['list<T>.take(int): list<T>'],
    does: 'Returns up to the given number of items from the start of the list.',
    examples: [['["a", "b"].take(5)', ['a', 'b']]],
    run: (list: List, most: bigint) => copied(list.slice(0, atLeast(0, most, 'take'))),
    cost: free,
  },
  {
    signatures: ['list<T>.batches(int): list<list<T>>'],
    does: 'Splits the list into batches of the given size. The last batch holds the remainder.',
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
    does: 'Concatenates the inner lists.',
    examples: [['[[1, 2], [3]].flatten()', [1, 2, 3]]],
    run(list: List) {
      reserveList(list.reduce<number>((count, item) => count + (Array.isArray(item) ? item.length : 1), 0))
      return list.flat()
    },
    cost: spendOnItems,
  },
  {
    signatures: ['list<T>.distinct(): list<T>'],
    does: 'Removes duplicates, keeping the first occurrence of each item.',
    examples: [['["b", "a", "b"].distinct()', ['b', 'a']]],
    run: (list: List) => [...new Map(list.map((item) => [canonicalText(fromCel(item)), item])).values()],
    cost: (values) => spendOn(values, 20),
  },
  {
    signatures: ['list<T>.sort(): list<T>'],
    does: 'Sorts the items in ascending order.',
    examples: [['[3, 1, 2].sort()', [1, 2, 3]]],
    run: (list: List) => sortedByKeys(list, list),
    cost: spendOnItems,
  },
  {
    signatures: ['list<T>.reverse(): list<T>'],
    does: 'Reverses the order of the items.',
    examples: [['[1, 2, 3].reverse()', [3, 2, 1]]],
    run: (list: List) => list.toReversed(),
    cost: spendOnItems,
  },
  {
    signatures: ['list<T>.min(): T'],
    does: 'Returns the smallest item. Fails if the list is empty.',
    examples: [['[3, 1, 2].min()', 1]],
    run: (list: List) => filled(list, 'min').reduce((a, b) => (compare(b, a) < 0 ? b : a)),
    cost: free,
  },
  {
    signatures: ['list<T>.max(): T'],
    does: 'Returns the largest item. Fails if the list is empty.',
    examples: [['[3, 1, 2].max()', 3]],
    run: (list: List) => filled(list, 'max').reduce((a, b) => (compare(b, a) > 0 ? b : a)),
    cost: free,
  },
  {
    signatures: ['list<T>.sum(): T'],
    does: 'Returns the sum of a list of numbers. The sum of an empty list is the int 0.',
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
  if (list.length === 0) throw new Error(`"${name}" requires a non-empty list`)
  return list
}

function atLeast(least: number, count: bigint, name: string): number {
  if (count < least) throw new Error(`"${name}" requires a number of at least ${least}, not ${count}`)
  return Number(count)
}

function range(from: bigint, to: bigint): List {
  const length = Math.max(0, Number(to - from))
  reserveList(length)
  spend(4 * length)
  return Array.from({ length }, (_, at) => from + BigInt(at))
}

function plus(sum: unknown, item: unknown): bigint | number {
  if (typeof item !== 'bigint' && typeof item !== 'number')
    throw new Error('"sum" requires a list of numbers')
  if (typeof sum !== 'bigint' || typeof item !== 'bigint') return Number(sum) + Number(item)
  if (BigInt.asIntN(64, sum + item) !== sum + item) throw new Error('integer overflow')
  return sum + item
}
