/** The methods that iterate over a whole collection. Spreading and `for … of` call its iterator. */
const passes: readonly (readonly [prototype: object, names: readonly PropertyKey[]])[] = [
  [
    Array.prototype,
    ['map', 'flatMap', 'filter', 'find', 'some', 'slice', 'forEach', 'toSorted', Symbol.iterator],
  ],
  [Map.prototype, ['keys', 'values', 'entries', Symbol.iterator]],
  [Set.prototype, ['values', Symbol.iterator]],
]

/**
 * Counts the elements of all collections that `work` iterates over. Unlike a timing, the count does not depend on load.
 */
export async function countWork(work: () => Promise<unknown>): Promise<number> {
  let count = 0
  const originals = passes.flatMap(([prototype, names]) =>
    names.map((name) => ({ prototype, name, original: Reflect.get(prototype, name) })),
  )
  for (const { prototype, name, original } of originals)
    Reflect.set(prototype, name, function (this: { length?: number; size?: number }, ...args: unknown[]) {
      count += this.length ?? this.size ?? 0
      return Reflect.apply(original, this, args)
    })
  try {
    await work()
    return count
  } finally {
    for (const { prototype, name, original } of originals) Reflect.set(prototype, name, original)
  }
}
