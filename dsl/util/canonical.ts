import { isRecord, type Json } from './json.ts'

/**
 * Serializes to JSON with sorted keys, so equal values give equal strings. Used to hash programs and sign decisions.
 */
export function canonicalText(value: Json | object): string {
  return JSON.stringify(value, (_key, part: unknown) =>
    isRecord(part) ? Object.fromEntries(Object.entries(part).toSorted(([a], [b]) => (a < b ? -1 : 1))) : part,
  )
}
