import type { Json } from '../../dsl/program/program.ts'

/** Converts a value to plain JSON, as stored in the audit log and in Temporal histories. */
export function asJson(value: unknown): Json {
  const text = JSON.stringify(value)
  if (text === undefined) return null
  // A reviver makes parsing several times slower.
  return JSON.parse(text, text.includes('"__proto__"') ? withoutPrototypes : undefined)
}

/** Drops `__proto__`, because code that copies that key would change the prototype of the copy. */
const withoutPrototypes = (key: string, value: unknown): unknown => (key === '__proto__' ? undefined : value)

/** Parses a string as JSON. Returns undefined if it is not valid JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
