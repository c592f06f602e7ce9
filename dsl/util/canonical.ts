import { isRecord, type Json } from './json.ts'

/** JSON with sorted keys: equal values have equal text. Programs are hashed and decisions signed in this form. */
export function canonicalText(value: Json | object): string {
  return JSON.stringify(value, (_key, part: unknown) =>
    isRecord(part) ? Object.fromEntries(Object.entries(part).toSorted(([a], [b]) => (a < b ? -1 : 1))) : part,
  )
}
