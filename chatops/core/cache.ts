const MOST_ENTRIES = 1_000

/** Creates a cache that holds up to 1,000 values for `lifetimeMs`. `undefined` is never cached. */
export function createCache<Value>(
  lifetimeMs = Infinity,
): (key: string, look: () => Promise<Value>) => Promise<Value> {
  const entries = new Map<string, { readonly value: Value; readonly untilMs: number }>()
  return async (key, look) => {
    const entry = entries.get(key)
    if (entry !== undefined && entry.untilMs > Date.now()) return entry.value
    const value = await look()
    if (entries.size >= MOST_ENTRIES) entries.clear()
    if (value !== undefined) entries.set(key, { value, untilMs: Date.now() + lifetimeMs })
    return value
  }
}
