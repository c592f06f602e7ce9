import type { JsonSchema } from '../program/action-spec.ts'
import { defined, mapValues, recordOf } from '../util/json.ts'

const expression = { type: 'string', pattern: '\\$\\{\\{' }

/**
 * Extends a schema so that any part of a value can also be an expression. The result will be stored under the name
 * `definition`, so references are rewritten to point to that definition.
 */
export function orExpression(schema: JsonSchema, definition: string): JsonSchema {
  return mapValues(schema, (value, key) => partOf(key, value, definition))
}

/** Extends the schema of one value. Description and default stay at the top, where editors look for them. */
export function valueOrExpression(schema: unknown, definition: string): unknown {
  if (typeof schema === 'boolean') return schema
  const { description, default: value, ...whole } = orExpression(recordOf(schema), definition)
  const allowed = acceptsAnyString(whole) ? whole : { anyOf: [whole, expression] }
  return { ...defined({ description, default: value }), ...allowed }
}

/** True if a schema accepts any string, and therefore already accepts expressions. */
const acceptsAnyString = (schema: JsonSchema): boolean =>
  Object.keys(schema).length === 0 || (schema['type'] === 'string' && Object.keys(schema).length === 1)

function partOf(key: string, value: unknown, definition: string): unknown {
  if (key === '$ref' && typeof value === 'string') return value.replace(/^#/, `#/definitions/${definition}`)
  if (key === 'properties' || key === '$defs')
    return mapValues(recordOf(value), (part) => valueOrExpression(part, definition))
  if (key === 'items' || key === 'additionalProperties') return valueOrExpression(value, definition)
  if ((key === 'anyOf' || key === 'oneOf') && Array.isArray(value))
    return value.map((part) => orExpression(recordOf(part), definition))
  return value
}
