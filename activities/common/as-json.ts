import type { Json } from '../../dsl/program/program.ts'

/** Converts a value to plain JSON, as the record and Temporal's histories store it. */
export function asJson(value: unknown): Json {
  const text = JSON.stringify(value)
  return text === undefined ? null : JSON.parse(text, withoutPrototypes)
}

/** Code that copies this key would change the prototype of the copy. */
const withoutPrototypes = (key: string, value: unknown): unknown => (key === '__proto__' ? undefined : value)

/** Parses a text as JSON. Returns undefined if it is none. */
export function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
