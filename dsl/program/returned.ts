import type { JsonSchema } from './action-spec.ts'
import { isJsonList, isJsonMap, mapValues, recordOf, type Json } from '../util/json.ts'

/**
 * The result type that an author declares in `returns`:
 *
 * - `text` (the default) or `lines`, for a program's plain output,
 * - `{ json: TYPE }`, where TYPE is `string`, `integer`, `number`, `boolean`, `any`, a list `[TYPE]` or a map
 *   `{ NAME: TYPE }`. A field `NAME?` may be missing or null.
 */
export type Returns = 'text' | 'lines' | { readonly json: Json }

export const isReturns = (value: Json): value is Returns =>
  value === 'text' || value === 'lines' || (isJsonMap(value) && 'json' in value)

const scalars = ['string', 'integer', 'number', 'boolean'] as const

/** Returns the JSON Schema of a declared result, or an error message if the declaration is invalid. */
export function schemaOfReturns(returns: Returns): JsonSchema | string {
  if (returns === 'text') return { type: 'string' }
  if (returns === 'lines') return { type: 'array', items: { type: 'string' } }
  try {
    return schemaOfType(returns.json)
  } catch (error) {
    if (error instanceof InvalidType) return error.message
    throw error
  }
}

class InvalidType extends Error {}

function schemaOfType(type: Json): JsonSchema {
  if (type === 'any') return {}
  if (typeof type === 'string' && scalars.some((scalar) => scalar === type)) return { type }
  if (isJsonList(type) && type.length === 1) return { type: 'array', items: schemaOfType(type[0] ?? null) }
  if (!isJsonMap(type))
    throw new InvalidType(
      `${JSON.stringify(type)} is not a valid type. Use string, integer, number, boolean, any, [TYPE] or { NAME: TYPE }.`,
    )
  const fields = Object.entries(type).map(([key, of]): readonly [string, JsonSchema] =>
    key.endsWith('?')
      ? [key.slice(0, -1), { anyOf: [schemaOfType(of), { type: 'null' }] }]
      : [key, schemaOfType(of)],
  )
  return { type: 'object', properties: Object.fromEntries(fields), required: fields.map(([name]) => name) }
}

/**
 * Conforms a value to its declared type by dropping undeclared fields and setting missing optional fields to null.
 * Throws `WrongResult` if the value has a different type.
 */
export function conformed(value: Json | undefined, schema: JsonSchema, path = ''): Json {
  const { type, anyOf, items, properties } = schema
  if (Array.isArray(anyOf)) return value == null ? null : conformed(value, recordOf(anyOf[0]), path)
  if (value !== undefined) {
    if (type === undefined || isScalar(value, type)) return value
    if (type === 'array' && isJsonList(value))
      return value.map((item, index) => conformed(item, recordOf(items), `${path}[${index}]`))
    if (type === 'object' && isJsonMap(value))
      return mapValues(recordOf(properties), (field, name) =>
        conformed(value[name], recordOf(field), path === '' ? name : `${path}.${name}`),
      )
  }
  const found = value === undefined ? 'is missing' : `is ${kindOf(value)}`
  throw new WrongResult(`${path === '' ? 'it' : path} ${found}, but must be ${withArticle(String(type))}`)
}

/** Sets optional fields that a test omits to null, as `conformed` does in a real run. */
export function withOptionalFields(value: Json, schema: JsonSchema): Json {
  const { anyOf, items, properties } = schema
  if (Array.isArray(anyOf)) return withOptionalFields(value, recordOf(anyOf[0]))
  if (isJsonList(value)) return value.map((item) => withOptionalFields(item, recordOf(items)))
  if (!isJsonMap(value)) return value
  const fields = Object.entries(recordOf(properties)).flatMap(([name, field]) => {
    const given = value[name] ?? ('anyOf' in recordOf(field) ? null : undefined)
    return given === undefined ? [] : [[name, withOptionalFields(given, recordOf(field))]]
  })
  return { ...value, ...Object.fromEntries(fields) }
}

/** Thrown when a result does not match its declared type. */
export class WrongResult extends Error {}

function isScalar(value: Json, type: unknown): boolean {
  return type === 'integer' ? Number.isSafeInteger(value) : typeof value === type && type !== 'object'
}

function kindOf(value: Json): string {
  if (value === null) return 'null'
  if (isJsonList(value)) return 'a list'
  return typeof value === 'object' ? 'a map' : withArticle(typeof value)
}

function withArticle(type: string): string {
  const name = type === 'array' ? 'list' : type === 'object' ? 'map' : type
  return `${/^[aeiou]/.test(name) ? 'an' : 'a'} ${name}`
}
