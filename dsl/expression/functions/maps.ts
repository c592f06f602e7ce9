import { mapEntries, spend } from './work.ts'
import { free, type FunctionSpec } from './function-spec.ts'
import { compare } from './order.ts'

export const maps: readonly FunctionSpec[] = [
  {
    signatures: ['size(map): int', 'map.size(): int'],
    does: 'Returns the number of keys. `key in map` tests for a key. A loop over a map iterates over its keys.',
    examples: [['size({"a": 1})', 1]],
  },
  {
    signatures: ['has(map.field): bool'],
    does: 'Tests whether a field is present.',
    examples: [['[{"a": 1}].map(m, has(m.b))', [false]]],
  },
  {
    signatures: ['map<K, V>.get(K, V): V'],
    does: 'Returns the value for a key, or the second argument if the key is missing.',
    examples: [['{"zone": "a"}.get("rack", "none")', 'none']],
    run(map: object, key: string, otherwise: unknown): unknown {
      if (map instanceof Map) return map.has(key) ? map.get(key) : otherwise
      return Object.hasOwn(map, key) ? Reflect.get(map, key) : otherwise
    },
    cost: free,
  },
  {
    // The second signature is for maps with fixed fields, which cel-js does not treat as maps.
    signatures: ['map<K, V>.keys(): list<K>', 'T.keys(): list<string>'],
    does: 'Returns the keys in ascending order.',
    examples: [['{"b": 1, "a": 2}.keys()', ['a', 'b']]],
    run: (map: unknown) => sortedEntries(map, 'keys').map(([key]) => key),
    cost: free,
  },
  {
    signatures: ['map<K, V>.values(): list<V>', 'T.values(): list<dyn>'],
    does: 'Returns the values, ordered by key.',
    examples: [['{"b": 1, "a": 2}.values()', [2, 1]]],
    run: (map: unknown) => sortedEntries(map, 'values').map(([, value]) => value),
    cost: free,
  },
]

function sortedEntries(map: unknown, name: string): readonly (readonly [unknown, unknown])[] {
  if (typeof map !== 'object' || map === null || Array.isArray(map))
    throw new Error(`"${name}" requires a map`)
  const entries = mapEntries(map)
  spend(4 * entries.length)
  return entries.toSorted(([a], [b]) => compare(a, b))
}
