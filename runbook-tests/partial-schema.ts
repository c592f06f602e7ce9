import type { JsonSchema } from '../dsl/program/action-spec.ts'
import { cached } from '../dsl/util/cached.ts'
import { recordOf, mapValues } from '../dsl/util/json.ts'

/** Makes all properties optional at every depth, because a test only specifies the fields it cares about. */
export const partial: (schema: JsonSchema) => JsonSchema = cached((schema) => {
  const kept = Object.entries(schema).filter(([keyword]) => keyword !== 'required' && keyword !== '$schema')
  return Object.fromEntries(kept.map(([keyword, value]) => [keyword, partOf(keyword, value)]))
})

function partOf(keyword: string, value: unknown): unknown {
  if (keyword === 'properties' || keyword === '$defs')
    return mapValues(recordOf(value), (part) => partial(recordOf(part)))
  if ((keyword === 'items' || keyword === 'additionalProperties') && typeof value === 'object')
    return partial(recordOf(value))
  if ((keyword === 'anyOf' || keyword === 'oneOf' || keyword === 'allOf') && Array.isArray(value))
    return value.map((part) => partial(recordOf(part)))
  return value
}
