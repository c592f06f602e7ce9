import { spend, spendOn } from './work.ts'

/** Sorts by keys in ascending order, false before true. Items with equal keys keep their order. */
export function sortedByKeys(items: readonly unknown[], keys: readonly unknown[]): readonly unknown[] {
  return items
    .map((item, at) => ({ item, key: keys[at] }))
    .toSorted((a, b) => compare(a.key, b.key))
    .map(({ item }) => item)
}

export function compare(a: unknown, b: unknown): number {
  spend(2)
  if (typeof a === 'object' && Array.isArray(a) && Array.isArray(b)) return compareLists(a, b)
  if (!isOrdered(a) || !isOrdered(b) || (typeof a === 'string') !== (typeof b === 'string'))
    throw new Error('values can be ordered only if they are all strings, all numbers or all bools')
  spendOn(a)
  return a < b ? -1 : a > b ? 1 : 0
}

function compareLists(a: readonly unknown[], b: readonly unknown[]): number {
  for (let at = 0; at < a.length && at < b.length; at++) {
    const order = compare(a[at], b[at])
    if (order !== 0) return order
  }
  return a.length - b.length
}

const isOrdered = (value: unknown): value is string | number | bigint | boolean =>
  typeof value === 'string' ||
  typeof value === 'number' ||
  typeof value === 'bigint' ||
  typeof value === 'boolean'
