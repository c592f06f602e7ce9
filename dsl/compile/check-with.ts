import { type JsonSchema, requiredKeys } from '../program/action-spec.ts'
import { hintForBoolean } from '../yaml/other-tools.ts'
import { typeName } from '../yaml/check-shape.ts'
import type { CompiledTemplate } from './compile-template.ts'
import { recordOf, resolveReference, type Json } from '../util/json.ts'
import { didYouMean, listed } from '../util/near.ts'
import { shortened, countOf } from '../util/text.ts'
import type { ProblemDetails, Range } from '../yaml/source.ts'
import { typeText, type Type, type ObjectType } from '../expression/types.ts'
import { entryOf } from '../yaml/yaml-node.ts'
import { asText } from '../expression/expression.ts'

export interface InputFinding {
  readonly range: Range
  readonly complaint: ProblemDetails
}

/**
 * Checks a template against a JSON Schema: literals by value and expressions by type. Accepts anything that is known
 * only at run time, such as the value of a string. A schema with the `literal` keyword accepts no expressions; the
 * keyword's value says what to do instead.
 */
export function findingsIn(
  compiled: CompiledTemplate,
  root: JsonSchema,
  schema: JsonSchema = root,
): readonly InputFinding[] {
  if (compiled.broken === true) return []
  const { literal } = schema
  if (typeof literal === 'string' && compiled.template.kind !== 'literal')
    return [wrongValue(compiled, 'Expressions are not allowed here.', literal)]
  const reference = schema['$ref']
  if (typeof reference === 'string') return findingsIn(compiled, root, resolveReference(root, reference))
  const options = schema['anyOf'] ?? schema['oneOf']
  if (
    Array.isArray(options) &&
    compiled.template.kind === 'expression' &&
    isAssignable(compiled.type, root, schema)
  )
    return []
  if (Array.isArray(options))
    return best(
      compiled,
      options.map((option) => findingsIn(compiled, root, recordOf(option))),
    )
  if (compiled.entries !== undefined && compiled.template.kind !== 'expression')
    return inMap(compiled, root, schema)
  if (compiled.items !== undefined) return inList(compiled, root, schema)
  if (compiled.template.kind === 'literal') return inValue(compiled, schema, compiled.template.value)
  return isAssignable(compiled.type, root, schema) ? [] : [wrongType(compiled, schema)]
}

/**
 * Returns the findings of the schema alternative that fits best. An alternative that rejects the whole value fits
 * poorly, and one that rejects the value's type fits worst.
 */
function best(
  { node }: CompiledTemplate,
  findings: readonly (readonly InputFinding[])[],
): readonly InputFinding[] {
  const misfit = ([one]: readonly InputFinding[]): number => {
    if (one?.range !== node.range) return 0
    return one.complaint.code === 'WRONG_TYPE' ? 2 : 1
  }
  return findings.toSorted((a, b) => misfit(a) - misfit(b) || a.length - b.length)[0] ?? []
}

function inMap(compiled: CompiledTemplate, root: JsonSchema, schema: JsonSchema): readonly InputFinding[] {
  const { node, entries = new Map<string, CompiledTemplate>() } = compiled
  if (!accepts(schema, 'object')) return [wrongType(compiled, schema)]
  const properties = recordOf(schema['properties'])
  const others = schema['additionalProperties']
  const isOpen = others !== undefined ? others !== false : Object.keys(properties).length === 0
  const inside = [...entries].flatMap(([key, entry]) => {
    const part = properties[key] ?? (isOpen ? recordOf(others) : undefined)
    if (part !== undefined) return findingsIn(entry, root, recordOf(part))
    const complaint = unexpectedKey(key, Object.keys(properties))
    return [{ range: entryOf(node, key)?.keyRange ?? node.range, complaint }]
  })
  return [...missingKeys(compiled, schema), ...inside]
}

export function unexpectedKey(name: string, known: readonly string[]): ProblemDetails {
  const all = known.length === 0 ? 'No keys are allowed here.' : `Valid keys are ${listed(known)}.`
  const hint = `${didYouMean(name, known) ?? ''} ${all}`.trim()
  return { code: 'UNKNOWN_INPUT', message: `Unexpected key "${name}".`, hint }
}

function missingKeys({ node, entries }: CompiledTemplate, schema: JsonSchema): readonly InputFinding[] {
  const { start } = node.range
  return requiredKeys(schema)
    .filter((key) => !entries?.has(key))
    .map((key) => {
      const { description } = recordOf(recordOf(schema['properties'])[key])
      const hint = typeof description === 'string' ? `${key}: ${description}` : undefined
      return {
        range: { start, end: start + 1 },
        complaint: { code: 'MISSING', message: `"${key}" is missing.`, hint },
      }
    })
}

function inList(compiled: CompiledTemplate, root: JsonSchema, schema: JsonSchema): readonly InputFinding[] {
  if (!accepts(schema, 'array')) return [wrongType(compiled, schema)]
  const { items = [] } = compiled
  const inside = items.flatMap((item) => findingsIn(item, root, recordOf(schema['items'])))
  const bound = boundProblem(items.length, schema['minItems'], schema['maxItems'], 'item')
  return bound === undefined ? inside : [wrongValue(compiled, bound), ...inside]
}

/** Checks whether a schema accepts a type. A schema without `type` accepts any type. */
function accepts(schema: JsonSchema, type: string): boolean {
  const { type: declared } = schema
  if (Array.isArray(declared)) return declared.includes(type)
  return declared === undefined
    ? schema['enum'] === undefined && schema['const'] === undefined
    : declared === type
}

function wrongType(compiled: CompiledTemplate, schema: JsonSchema): InputFinding {
  const { node, type } = compiled
  const message = `This must be ${schemaText(schema)}, not ${typeText(type)}.`
  return { range: node.range, complaint: { code: 'WRONG_TYPE', message, hint: conversion(compiled, schema) } }
}

function conversion({ type, template }: CompiledTemplate, schema: JsonSchema): string | undefined {
  if (type.kind === 'nullable') return 'Use x == null ? … : x, or make the input required.'
  if (template.kind === 'literal' && schema['type'] === 'boolean') return hintForBoolean(template.value)
  if (type.kind === 'list' && recordOf(schema['items'])['type'] === 'string')
    return 'Convert its items: list.map(x, string(x)).'
  if (schema['type'] !== 'string' || !['int', 'double', 'bool'].includes(type.kind)) return undefined
  if (template.kind === 'expression')
    return `Convert it: string(${shortened(template.expression.source, 60)}).`
  return 'Put it in quotes.'
}

function schemaText(schema: JsonSchema): string {
  if (Array.isArray(schema['enum']))
    return `one of ${schema['enum'].map((value) => JSON.stringify(value)).join(', ')}`
  if (schema['const'] !== undefined) return JSON.stringify(schema['const'])
  const types = [schema['type'] ?? 'another value'].flat()
  return types.map(String).map(typeName).join(' or ')
}

function wrongValue({ node }: CompiledTemplate, message: string, hint?: string): InputFinding {
  return { range: node.range, complaint: { code: 'WRONG_VALUE', message, hint } }
}

function inValue(compiled: CompiledTemplate, schema: JsonSchema, value: Json): readonly InputFinding[] {
  const choices = schema['const'] !== undefined ? [schema['const']] : schema['enum']
  if (Array.isArray(choices)) {
    if (choices.includes(value)) return []
    const hint = didYouMean(asText(value), choices.map(asText))
    return [wrongValue(compiled, `This must be ${schemaText(schema)}.`, hint)]
  }
  if (!jsonTypes(value).some((type) => accepts(schema, type))) return [wrongType(compiled, schema)]
  const problem = typeof value === 'string' ? textProblem(value, schema) : numberProblem(value, schema)
  return problem === undefined ? [] : [wrongValue(compiled, problem)]
}

function jsonTypes(value: Json): readonly string[] {
  if (value === null) return ['null']
  if (typeof value === 'number') return Number.isInteger(value) ? ['integer', 'number'] : ['number']
  if (typeof value === 'object') return [Array.isArray(value) ? 'array' : 'object']
  return [typeof value]
}

function textProblem(value: string, { pattern, minLength, maxLength }: JsonSchema): string | undefined {
  if (typeof pattern === 'string' && !new RegExp(pattern, 'u').test(value))
    return `This must match ${pattern}.`
  return boundProblem(value.length, minLength, maxLength, 'character')
}

function numberProblem(value: Json, schema: JsonSchema): string | undefined {
  if (typeof value !== 'number') return undefined
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum } = schema
  if (typeof exclusiveMinimum === 'number' && value <= exclusiveMinimum)
    return `This must be greater than ${exclusiveMinimum}.`
  if (typeof exclusiveMaximum === 'number' && value >= exclusiveMaximum)
    return `This must be less than ${exclusiveMaximum}.`
  return boundProblem(value, minimum, maximum)
}

function boundProblem(value: number, min: unknown, max: unknown, unit?: string): string | undefined {
  const amount = (bound: number) => (unit === undefined ? bound : countOf(bound, unit))
  if (typeof min === 'number' && value < min) return `This must be at least ${amount(min)}.`
  if (typeof max === 'number' && value > max) return `This must be at most ${amount(max)}.`
  return undefined
}

/** Checks whether values of a type can match a schema. */
function isAssignable(type: Type, root: JsonSchema, schema: JsonSchema): boolean {
  const reference = schema['$ref']
  if (typeof reference === 'string') return isAssignable(type, root, resolveReference(root, reference))
  if (type.kind === 'dyn') return true
  const options = schema['anyOf'] ?? schema['oneOf']
  if (type.kind === 'nullable')
    return isAssignable({ kind: 'null' }, root, schema) && isAssignable(type.of, root, schema)
  if (Array.isArray(options))
    return options.some((option) =>
      isAssignable(narrowed(type, options, recordOf(option)), root, recordOf(option)),
    )
  if (Array.isArray(schema['enum']))
    return schema['enum'].some((value) => jsonTypes(value).includes(schemaTypeOf(type)))
  if (type.kind === 'int') return accepts(schema, 'integer') || accepts(schema, 'number')
  if (!accepts(schema, schemaTypeOf(type))) return false
  if (type.kind === 'list')
    return schema['items'] === undefined || isAssignable(type.of, root, recordOf(schema['items']))
  if (type.kind === 'map') {
    const others = schema['additionalProperties']
    if (others === undefined) return schema['properties'] === undefined
    return isAssignable(type.of, root, recordOf(others))
  }
  return type.kind === 'object' ? areAssignable(type, root, schema) : true
}

/** The type of a union of maps has the fields of all of them. Returns it without those that only other options have. */
function narrowed(type: Type, options: readonly unknown[], option: JsonSchema): Type {
  if (type.kind !== 'object') return type
  const has = (one: unknown, name: string) => Object.hasOwn(recordOf(recordOf(one)['properties']), name)
  const own = Object.entries(type.fields).filter(
    ([name]) => has(option, name) || !options.some((one) => has(one, name)),
  )
  return { ...type, fields: Object.fromEntries(own) }
}

function areAssignable({ fields }: ObjectType, root: JsonSchema, schema: JsonSchema): boolean {
  const properties = recordOf(schema['properties'])
  return (
    requiredKeys(schema).every((name) => fields[name] !== undefined) &&
    Object.entries(fields).every(([name, field]) => {
      const part = properties[name] ?? schema['additionalProperties']
      if (part === undefined || part === true) return true
      return part !== false && isAssignable(field, root, recordOf(part))
    })
  )
}

const schemaTypes: Readonly<Partial<Record<Type['kind'], string>>> = {
  int: 'integer',
  double: 'number',
  bool: 'boolean',
  list: 'array',
  map: 'object',
}

const schemaTypeOf = ({ kind }: Type): string => schemaTypes[kind] ?? kind
