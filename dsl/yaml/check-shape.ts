import { z } from 'zod'
import type { Code } from './codes.ts'
import { recordOf, resolveReference } from '../util/json.ts'
import { didYouMean, listed } from '../util/near.ts'
import { hintForBoolean, hintForForeignKey, hintForForeignValue } from './other-tools.ts'
import { readYaml } from './read-yaml.ts'
import { afterComma, quoteHint } from './rewritten-values.ts'
import type { Checked, Problem } from './problem.ts'
import { problemAt, type ProblemDetails, type Range, type Source } from './source.ts'
import { entriesOf, entryOf, nodeAt, toJson, type Path, type YamlNode } from './yaml-node.ts'
import { capitalized } from '../util/text.ts'

/** Validates a node against a zod schema, reporting each issue at its exact position. `subject` is e.g. "a runbook". */
export function checkShape<Schema extends z.ZodType>(
  source: Source,
  node: YamlNode,
  schema: Schema,
  subject: string,
): Checked<z.output<Schema>> {
  const result = schema.safeParse(toJson(node))
  if (result.success) return { ok: true, value: result.data }
  const context: Context = { source, node, schema, subject }
  return { ok: false, problems: result.error.issues.flatMap((issue) => problemsOf(context, issue)) }
}

/** Reads a YAML file and validates it with `checkShape`. */
export function readShaped<Content>(file: string, text: string, schema: z.ZodType<Content>, subject: string) {
  const yaml = readYaml(file, text)
  if (!yaml.ok) return yaml
  const shaped = checkShape(yaml.value.source, yaml.value.root, schema, subject)
  return shaped.ok ? { ...shaped, ...yaml.value } : shaped
}

/** Parses a node without its invalid top-level keys, so that the other keys can still be checked. */
export function parseValidKeys<Schema extends z.ZodType>(
  node: YamlNode,
  schema: Schema,
): z.output<Schema> | undefined {
  const first = schema.safeParse(toJson(node))
  if (first.success) return first.data
  if (node.kind !== 'map') return undefined
  const invalid = new Set(first.error.issues.flatMap(topKeys))
  const rest = { ...node, entries: node.entries.filter(({ key }) => !invalid.has(key)) }
  return schema.safeParse(toJson(rest)).data
}

function topKeys(issue: Issue): readonly string[] {
  const [top] = issue.path
  if (top !== undefined) return [String(top)]
  return issue.code === 'unrecognized_keys' ? issue.keys : []
}

interface Context {
  readonly source: Source
  readonly node: YamlNode
  readonly schema: z.ZodType
  readonly subject: string
}

type Issue = z.core.$ZodIssue

/** A map with more unknown keys than this is probably in the wrong file. */
const maxUnknownKeys = 50

function problemsOf(context: Context, issue: Issue): readonly Problem[] {
  const { source, node } = context
  const path = issue.path.map((step) => (typeof step === 'number' ? step : String(step)))
  if (issue.code === 'unrecognized_keys') {
    const known = keysAt(context.schema, path)
    return issue.keys.slice(0, maxUnknownKeys).map((key) => unknownKey(context, path, key, known))
  }
  if (issue.code === 'invalid_key') return [invalidName(context, path, issue)]
  const fitting =
    issue.code === 'invalid_union' ? issue.errors.filter((one) => expectedType(one).length === 0) : []
  // If the value's type matches only one option of the union, report the errors for that option.
  if (fitting.length === 1 && nodeAt(node, path).kind !== 'scalar')
    return fitting
      .flat()
      .flatMap((inner) => problemsOf(context, { ...inner, path: [...path, ...inner.path] }))
  const missingFrom = parentWithoutKey(node, path)
  return missingFrom === undefined
    ? [problemAt(source, nodeAt(node, path).range, complaintOf(context, issue, path))]
    : [problemAt(source, headOf(missingFrom), missingKey(context, path, issue))]
}

/** Returns the parent map if the value is invalid because the last key of the path is missing. */
function parentWithoutKey(root: YamlNode, path: Path): YamlNode | undefined {
  const key = path.at(-1)
  const parent = nodeAt(root, path.slice(0, -1))
  const isMissing = typeof key === 'string' && parent.kind === 'map' && entryOf(parent, key) === undefined
  return isMissing ? parent : undefined
}

/** Returns the range of a map's first key, or of its first character if it is empty. */
function headOf(node: YamlNode): Range {
  const { start } = node.range
  return entriesOf(node)[0]?.keyRange ?? { start, end: start + 1 }
}

function missingKey({ schema, subject }: Context, path: Path, issue: Issue): ProblemDetails {
  const keys = keysAt(schema, path.slice(0, -1))
  const type = issue.code === 'invalid_type' ? ` (${typeName(issue.expected)})` : ''
  const where = path.length === 1 ? subject : `"${nameOf(path.slice(0, -1))}"`
  return {
    code: 'MISSING',
    message: `${capitalized(where)} requires "${path.at(-1)}"${type}.`,
    hint: keys.length === 0 ? undefined : validKeys(keys),
  }
}

const validKeys = (keys: readonly string[]): string => `Valid keys are ${listed(keys)}.`

function unknownKey(
  { source, node, subject }: Context,
  path: Path,
  key: string,
  known: readonly string[],
): Problem {
  const parent = nodeAt(node, path)
  const where = path.length === 0 ? subject : `"${nameOf(path)}"`
  return problemAt(source, entryOf(parent, key)?.keyRange ?? parent.range, {
    code: 'UNKNOWN_KEY',
    message: `${capitalized(where)} does not accept the key "${key}".`,
    hint:
      hintForForeignKey(key, known) ??
      afterComma(source, parent, entryOf(parent, key)) ??
      didYouMean(key, known) ??
      validKeys(known),
  })
}

function invalidName(
  { source, node }: Context,
  path: Path,
  issue: Extract<Issue, { readonly code: 'invalid_key' }>,
): Problem {
  const key = String(path.at(-1))
  const range = entryOf(nodeAt(node, path.slice(0, -1)), key)?.keyRange ?? node.range
  const message = `"${key}" is not a valid name. ${issue.issues[0]?.message ?? ''}`.trimEnd()
  return problemAt(source, range, { code: 'WRONG_VALUE', message })
}

/** Formats a path as `members[0].host`. */
function nameOf(path: Path): string {
  return path
    .map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`))
    .join('')
    .replace(/^\./, '')
}

function complaintOf({ source, node }: Context, issue: Issue, path: Path): ProblemDetails {
  const subject = path.length === 0 ? 'This' : `"${nameOf(path)}"`
  const given = toJson(nodeAt(node, path))
  if (issue.code === 'invalid_type') {
    const message = `${subject} must be ${typeName(issue.expected)}.`
    const quoted = issue.expected === 'string' ? quoteHint(source.text, nodeAt(node, path)) : undefined
    return {
      code: 'WRONG_TYPE',
      message,
      hint: unquoted(given, issue.expected) ?? schemaMessage(issue) ?? quoted,
    }
  }
  const types = issue.code === 'invalid_union' ? issue.errors.flatMap(expectedType) : []
  if (issue.code === 'invalid_union' && types.length > 0) {
    const values = issue.errors
      .flat()
      .flatMap((one) => (one.code === 'invalid_value' && one.path.length === 0 ? one.values : []))
    const options = [...(values.length > 0 ? [oneOf(values)] : []), ...types]
    return {
      code: 'WRONG_TYPE',
      message: `${subject} must be ${options.join(' or ')}.`,
      hint: schemaMessage(issue),
    }
  }
  if (issue.code === 'invalid_value') {
    const message = `${subject} must be ${oneOf(issue.values)}.`
    return { code: 'WRONG_VALUE', message, hint: similarValue(given, issue.values) }
  }
  const code: Code = issue.code === 'invalid_union' ? 'WRONG_TYPE' : 'WRONG_VALUE'
  const message = issue.code === 'custom' ? issue.message : `${subject}: ${issue.message.replace(/\.$/, '')}.`
  return { code, message }
}

function oneOf(values: readonly unknown[]): string {
  const texts = values.map((value) => JSON.stringify(value))
  return texts.length < 2 ? texts.join('') : `one of ${texts.join(', ')}`
}

function similarValue(given: unknown, values: readonly unknown[]): string | undefined {
  if (typeof given !== 'string') return undefined
  if (values.some((value) => typeof value !== 'string' && String(value) === given)) return withoutQuotes
  return hintForForeignValue(given, values) ?? didYouMean(given, values.map(String))
}

const withoutQuotes = 'Remove the quotes.'

/** Suggests removing the quotes if the value would then have the expected type. */
function unquoted(given: unknown, expected: string): string | undefined {
  if (typeof given !== 'string') return undefined
  if (given.includes('${{') && expected !== 'array' && expected !== 'object')
    return 'Expressions are not allowed here. Use a literal value.'
  if (expected === 'boolean' && hintForBoolean(given) !== undefined) return hintForBoolean(given)
  const pattern = expected === 'boolean' ? /^(true|false)$/i : /^-?\d+$/
  const isTyped = ['number', 'int', 'integer', 'boolean'].includes(expected)
  return isTyped && pattern.test(given) ? withoutQuotes : undefined
}

/** Returns the schema's custom error message, if it has one. */
const schemaMessage = ({ message }: Issue): string | undefined =>
  message.startsWith('Invalid input') ? undefined : message

/** Returns the type that a union option expects, if the value itself has a different type. */
function expectedType([issue]: readonly Issue[]): readonly string[] {
  return issue?.code === 'invalid_type' && issue.path.length === 0 ? [typeName(issue.expected)] : []
}

const typeNames: Readonly<Record<string, string>> = {
  array: 'a list',
  object: 'a map',
  record: 'a map',
  string: 'a string',
  number: 'a number',
  int: 'an integer',
  integer: 'an integer',
  boolean: 'true or false',
}

/** Describes a JSON Schema or zod type, with its article: "a list". */
export function typeName(type: string): string {
  return typeNames[type] ?? type
}

/** Returns the keys that a schema defines at a path, or an empty list if any key is valid there. */
function keysAt(schema: z.ZodType, path: Path): readonly string[] {
  const root = recordOf(z.toJSONSchema(schema, { unrepresentable: 'any', io: 'input' }))
  const resolved = (part: unknown): Readonly<Record<string, unknown>> => {
    const reference = recordOf(part)['$ref']
    return typeof reference === 'string' ? resolveReference(root, reference) : recordOf(part)
  }
  const partAt = (part: unknown, step: string | number): unknown => {
    const { properties, additionalProperties, items, anyOf } = resolved(part)
    if (typeof step === 'number') return items
    const known = recordOf(properties)[step] ?? additionalProperties
    if (known !== undefined || !Array.isArray(anyOf)) return known
    return anyOf.map((option) => partAt(option, step)).find((option) => option !== undefined)
  }
  const part = resolved(path.reduce<unknown>(partAt, root))
  const options: readonly unknown[] = Array.isArray(part['anyOf']) ? part['anyOf'] : [part]
  return [...new Set(options.flatMap((option) => Object.keys(recordOf(resolved(option)['properties']))))]
}
