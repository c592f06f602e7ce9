import type { JsonSchema } from '../program/action-spec.ts'
import { isJsonList, mapValues, own, recordOf, resolveReference, type Json } from '../util/json.ts'
import type { InputSpec } from '../program/input-spec.ts'

/** The type of a value in an expression. `dyn` allows any value. */
export type Type =
  | { readonly kind: 'string' | 'int' | 'double' | 'bool' | 'null' | 'dyn' }
  /** A CEL type that JSON cannot represent, such as a timestamp. */
  | { readonly kind: 'other'; readonly name: string }
  | { readonly kind: 'list'; readonly of: Type }
  | { readonly kind: 'map'; readonly of: Type }
  | { readonly kind: 'object'; readonly name: string; readonly fields: Readonly<Record<string, Type>> }
  | { readonly kind: 'nullable'; readonly of: Type }

export type ObjectType = Extract<Type, { readonly kind: 'object' }>

export const dyn: Type = { kind: 'dyn' }
export const text: Type = { kind: 'string' }
const int: Type = { kind: 'int' }
const bool: Type = { kind: 'bool' }

export function objectType(name: string, fields: Readonly<Record<string, Type>>): ObjectType {
  return { kind: 'object', name, fields }
}

/** The type of `inputs.NAME`. Durations and sizes are integers. */
export function typeOfInput(spec: InputSpec, type: Type = typeOfInputKind(spec.type)): Type {
  return spec.required || spec.default !== undefined ? type : { kind: 'nullable', of: type }
}

function typeOfInputKind(type: InputSpec['type']): Type {
  if (type === 'integer' || type === 'duration' || type === 'bytes') return int
  if (type === 'boolean') return bool
  if (type === 'map') return { kind: 'map', of: text }
  if (type === 'list' || type === 'hosts') return { kind: 'list', of: text }
  return text
}

/** `name` becomes the name of an object type. The types of its fields are named after it: `name.field`. */
export function typeOfJson(value: Json, name: string): Type {
  if (typeof value !== 'object' || value === null) return scalarType(value)
  if (isJsonList(value)) return { kind: 'list', of: common(value.map((item) => typeOfJson(item, name))) }
  return objectType(
    name,
    mapValues(value, (item, key) => typeOfJson(item, fieldName(name, key))),
  )
}

function scalarType(value: unknown): Type {
  if (value === null) return { kind: 'null' }
  if (typeof value === 'string') return text
  if (typeof value === 'boolean') return bool
  return typeof value === 'number' ? { kind: Number.isInteger(value) ? 'int' : 'double' } : dyn
}

/** The name of a field's type. cel-js allows only word characters in it. */
export const fieldName = (owner: string, key: string): string => `${owner}.${key.replace(/\W/g, '_')}`

/** The type that all of them have, else `dyn`. */
export function common(types: readonly Type[]): Type {
  const [first, ...others] = types
  if (first === undefined) return dyn
  return others.every((other) => sameType(first, other)) ? first : dyn
}

export function sameType(a: Type, b: Type): boolean {
  if (a === b) return true
  if ('of' in a) return b.kind === a.kind && sameType(a.of, b.of)
  if (a.kind === 'object') return b.kind === 'object' && sameFields(a.fields, b.fields)
  if (a.kind === 'other') return b.kind === 'other' && a.name === b.name
  return a.kind === b.kind
}

function sameFields(a: ObjectType['fields'], b: ObjectType['fields']): boolean {
  const fields = Object.entries(a)
  return (
    fields.length === Object.keys(b).length &&
    fields.every(([name, type]) => {
      const other = own(b, name)
      return other !== undefined && sameType(type, other)
    })
  )
}

/** The type that a JSON Schema (as `z.toJSONSchema` writes it) describes, named like those of `typeOfJson`. */
export function typeOfSchema(schema: JsonSchema, name: string): Type {
  return schemaType({ root: schema, seen: [] }, schema, name)
}

interface Walk {
  readonly root: JsonSchema
  /** The references followed so far. A type that contains itself is `dyn` inside itself. */
  readonly seen: readonly string[]
}

function schemaType(walk: Walk, schema: JsonSchema, name: string): Type {
  const reference = schema['$ref']
  if (typeof reference === 'string') {
    if (walk.seen.includes(reference)) return dyn
    const seen = [...walk.seen, reference]
    return schemaType({ ...walk, seen }, resolveReference(walk.root, reference), name)
  }
  const options = schema['anyOf'] ?? schema['oneOf']
  if (Array.isArray(options)) {
    const types = options.map((option) => schemaType(walk, recordOf(option), name))
    return unionType(types, name)
  }
  if (Array.isArray(schema['enum'])) return unionType(schema['enum'].map(scalarType), name)
  if (schema['const'] !== undefined) return scalarType(schema['const'])
  if (!Array.isArray(schema['type'])) return namedType(walk, schema, name)
  const types = schema['type'].map((type: unknown) => namedType(walk, { ...schema, type }, name))
  return unionType(types, name)
}

const scalarTypes: ReadonlyMap<unknown, Type> = new Map<unknown, Type>([
  ['string', text],
  ['integer', int],
  ['number', { kind: 'double' }],
  ['boolean', bool],
  ['null', { kind: 'null' }],
])

function namedType(walk: Walk, schema: JsonSchema, name: string): Type {
  const { type } = schema
  if (type === 'array') return { kind: 'list', of: schemaType(walk, recordOf(schema['items']), name) }
  return type === 'object' ? objectSchemaType(walk, schema, name) : (scalarTypes.get(type) ?? dyn)
}

function objectSchemaType(walk: Walk, schema: JsonSchema, name: string): Type {
  const properties = recordOf(schema['properties'])
  const others = schema['additionalProperties']
  if (Object.keys(properties).length === 0 && others !== undefined && others !== false) {
    return { kind: 'map', of: schemaType(walk, recordOf(others), name) }
  }
  return objectType(
    name,
    mapValues(properties, (part, key) => schemaType(walk, recordOf(part), fieldName(name, key))),
  )
}

/** A type together with null is nullable. Several object types become one that has all their fields. */
function unionType(types: readonly Type[], name: string): Type {
  const known = types.filter(({ kind }) => kind !== 'null')
  const one = unionOfKnown(known, name)
  return known.length === types.length || one.kind === 'dyn' ? one : { kind: 'nullable', of: one }
}

function unionOfKnown(types: readonly Type[], name: string): Type {
  const objects = types.filter((type) => type.kind === 'object')
  if (objects.length < 2 || objects.length < types.length) return common(types)
  const names = [...new Set(objects.flatMap(({ fields }) => Object.keys(fields)))]
  const merged = names.map((field): readonly [string, Type] => [
    field,
    common(objects.flatMap(({ fields }) => fields[field] ?? [])),
  ])
  return objectType(name, Object.fromEntries(merged))
}

/** The type as messages name it: `list of string`. */
export function typeText(type: Type): string {
  if (type.kind === 'list' || type.kind === 'map') return `${type.kind} of ${typeText(type.of)}`
  if (type.kind === 'nullable') return `${typeText(type.of)} or null`
  if (type.kind === 'object') return `map (${type.name})`
  if (type.kind === 'other') return type.name
  return type.kind === 'dyn' ? 'any value' : type.kind
}

/** The paths of all floating-point numbers in a type, as in `Expression.doubles`. */
export function doublePaths(type: Type, prefix: string): readonly string[] {
  if (type.kind === 'double') return [prefix]
  if (type.kind === 'list' || type.kind === 'map') return doublePaths(type.of, `${prefix}.*`)
  if (type.kind === 'nullable') return doublePaths(type.of, prefix)
  if (type.kind !== 'object') return []
  return Object.entries(type.fields).flatMap(([name, field]) => doublePaths(field, `${prefix}.${name}`))
}
