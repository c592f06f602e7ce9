/** Returns a function that computes a value only once for each key. */
export function cached<Key extends object, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const cache = new WeakMap<Key, { readonly value: Value }>()
  return (key) => {
    let entry = cache.get(key)
    if (entry === undefined) cache.set(key, (entry = { value: compute(key) }))
    return entry.value
  }
}
