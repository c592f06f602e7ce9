import { meter } from './cel-meter.ts'
import { readsOf } from './cel-tree.ts'
import { childTree, doubleTree, fromCel, toCel, type DoubleTree } from './functions/cel-values.ts'
import { celEnvironment, parseCel } from './cel.ts'
import { isJsonList, isJsonMap, type Json, mapValues, own, type Values } from '../util/json.ts'
import type { Expression, FilePart, Place, Template } from '../program/program.ts'
import { cached } from '../util/cached.ts'
import { grouped } from '../util/duration.ts'
import { uncapitalized } from '../util/text.ts'
import { type PartRead, partsRead, pathOf } from './parts-read.ts'
import { WantedParts } from './wanted-parts.ts'
import { limits, resetWork, stepLimitKey } from './functions/work.ts'

/** An expression could not be evaluated. The step that contains it fails. */
export class ExpressionError extends Error {
  override readonly name = 'ExpressionError'

  constructor({ source, at }: Expression, reason: string) {
    super(`The expression "${source}" (${placeText(at)}) cannot be evaluated: ${reason}.`)
  }
}

export function placeText({ file, line, column }: Place): string {
  return `${file === undefined ? '' : `${file}, `}line ${line}, column ${column}`
}

/**
 * Evaluates an expression. The result depends only on the expression and the scope. Throws `ExpressionError` for
 * any error, such as an unset variable.
 */
export function evaluate(expression: Expression, scope: Values): Json {
  return attempt(expression, () => fromCel(run(expression, scope)))
}

/** Evaluates a condition. Throws `ExpressionError` if the result is not a bool. */
export function holds(expression: Expression, scope: Values): boolean {
  const value = attempt(expression, () => run(expression, scope))
  if (typeof value !== 'boolean') throw new ExpressionError(expression, 'a condition must be true or false')
  return value
}

/** Evaluates a template. */
export function render(template: Template, scope: Values): Json {
  switch (template.kind) {
    case 'literal':
      return template.value
    case 'expression':
      return evaluate(template.expression, scope)
    case 'text':
      return template.parts
        .map((part) => (typeof part === 'string' ? part : asText(evaluate(part, scope))))
        .join('')
    case 'list':
      return template.items.map((item) => render(item, scope))
    case 'map':
      return mapValues(template.entries, (item) => render(item, scope))
    case 'file':
      return renderFile(template.parts, scope)
  }
}

/** The limits of one rendering of a template file. Repetitions are counted over all of its loops. */
const fileLimits = { repetitions: 10_000, characters: 1_000_000 } as const

function renderFile(file: readonly FilePart[], outer: Values): string {
  let [text, repetitions] = ['', 0]
  const add = (parts: readonly FilePart[], scope: Values): void => {
    for (const part of parts) {
      if (typeof part === 'string') text += part
      else if (!('kind' in part)) {
        text += asText(evaluate(part, scope))
        checkLength(part)
      } else if (part.kind === 'if') add(holds(part.expression, scope) ? part.parts : part.else, scope)
      else
        for (const item of itemsOf(part.expression, scope)) {
          add(part.parts, { ...scope, [part.as]: item })
          checkLength(part.expression)
        }
    }
  }
  const checkLength = (at: Expression): void => {
    if (text.length > fileLimits.characters)
      throw new ExpressionError(
        at,
        `the template's text exceeds ${grouped(fileLimits.characters)} characters`,
      )
  }
  const itemsOf = (list: Expression, scope: Values): readonly Json[] => {
    const items = evaluate(list, scope)
    if (!isJsonList(items)) throw new ExpressionError(list, '"for" needs a list')
    repetitions += items.length
    if (repetitions <= fileLimits.repetitions) return items
    throw new ExpressionError(list, `the template's loops exceed ${grouped(fileLimits.repetitions)} items`)
  }
  add(file, outer)
  return text
}

/** Returns strings unchanged, and other values as JSON. */
export function asText(value: Json): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** Narrows a scope to the values that an expression reads, to keep activity arguments small. */
export function narrow(expression: Expression, scope: Values): Values {
  const { reads, ofInventory } = attempt(expression, () => prepared(expression))
  const narrowed: Record<string, Json> = {}
  for (const [root, names] of reads) {
    const value = own(scope, root)
    if (value !== undefined)
      narrowed[root] = names === 'all' || !isJsonMap(value) ? value : fieldsOf(value, names)
  }
  const { inventory } = narrowed
  if (!isJsonMap(inventory)) return narrowed
  // Prune the inventory. Otherwise, each step in a loop over thousands of hosts would convert the data of all hosts.
  const wanted = new WantedParts()
  for (const { keys, whole } of ofInventory) wanted.add(pathOf(keys, scope), whole)
  return { ...narrowed, inventory: wanted.of(inventory) }
}

/** Returns the parts of `inventory` that an expression reads. */
export const inventoryReadsBy = (expression: Expression): readonly PartRead[] =>
  attempt(expression, () => prepared(expression)).ofInventory

/**
 * Returns the names that an expression reads, such as `steps.ID`, `vars.NAME`, `inputs.NAME` and `gate`. `steps.*`
 * means that it reads all steps.
 */
export const readsBy = cached((expression: Expression): readonly string[] => {
  const { reads } = attempt(expression, () => prepared(expression))
  return [...reads].flatMap(([root, names]) => {
    if (names !== 'all') return [...names].map((name) => `${root}.${name}`)
    return isByParts(root) ? [`${root}.*`] : [root]
  })
})

/** Returns the names read by the expressions in a template. */
export function readsByTemplate(template: Template): readonly string[] {
  switch (template.kind) {
    case 'literal':
      return []
    case 'expression':
      return readsBy(template.expression)
    case 'text':
    case 'file':
      return template.parts.flatMap(readsByPart)
    case 'list':
      return template.items.flatMap(readsByTemplate)
    case 'map':
      return Object.values(template.entries).flatMap(readsByTemplate)
  }
}

function readsByPart(part: FilePart): readonly string[] {
  if (typeof part === 'string') return []
  if (!('kind' in part)) return readsBy(part)
  const inside =
    part.kind === 'if'
      ? [...part.parts, ...part.else].flatMap(readsByPart)
      : part.parts.flatMap(readsByPart).filter((name) => name !== part.as)
  return [...readsBy(part.expression), ...inside]
}

type NamesRead = ReadonlySet<string> | 'all'
type Reads = ReadonlyMap<string, NamesRead>

interface Prepared {
  readonly run: (variables: Record<string, unknown>) => unknown
  readonly reads: Reads
  readonly ofInventory: readonly PartRead[]
  readonly doubles: DoubleTree
}

function attempt<Value>(expression: Expression, work: () => Value): Value {
  try {
    return work()
  } catch (error) {
    if (error instanceof ExpressionError) throw error
    throw new ExpressionError(expression, reasonOf(error))
  }
}

/** Prefers the `summary` of a cel-js error, because its message also contains a source excerpt. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const text = 'summary' in error && typeof error.summary === 'string' ? error.summary : error.message
  return uncapitalized(text).replace(/\.$/, '')
}

function run(expression: Expression, scope: Values): unknown {
  const { run: evaluateCel, doubles } = prepared(expression)
  const budget = { values: limits.parts }
  const variables = mapValues(narrow(expression, scope), (value, name) =>
    toCel(value, childTree(doubles, name), budget),
  )
  resetWork(scope[stepLimitKey])
  return evaluateCel(variables)
}

function fieldsOf(map: Values, names: ReadonlySet<string>): Values {
  const fields: Record<string, Json> = {}
  for (const name of names) {
    const value = own(map, name)
    if (value !== undefined) fields[name] = value
  }
  return fields
}

const environment = celEnvironment({ unlistedVariablesAreDyn: true })
const maxCached = 2000
/** Parsed expressions. The cache does not affect results, so workflows stay deterministic. */
const cache = new Map<string, Prepared>()

const prepared = cached(parsedOnce)

function parsedOnce(expression: Expression): Prepared {
  const key = JSON.stringify([expression.source, expression.doubles ?? []])
  const known = cache.get(key)
  if (known !== undefined) return known
  const parsed = parseCel(environment, expression.source)
  const { error } = parsed.check()
  if (error === undefined) meter(parsed.ast)
  const fresh = {
    run: error === undefined ? parsed : () => fail(error),
    reads: readsByRoot(readsOf(parsed.ast)),
    ofInventory: partsRead(parsed.ast, 'inventory'),
    doubles: doubleTree(expression.doubles ?? []),
  }
  if (cache.size >= maxCached) cache.clear()
  cache.set(key, fresh)
  return fresh
}

function fail(error: Error): never {
  throw error
}

/** Groups paths by variable. Individual fields are tracked only for `inputs`, `vars` and `steps`. */
function readsByRoot(paths: readonly (readonly string[])[]): Reads {
  const reads = new Map<string, Set<string> | 'all'>()
  for (const [root = '', name] of paths) {
    const before = reads.get(root) ?? new Set()
    if (before === 'all' || !isByParts(root) || name === undefined) reads.set(root, 'all')
    else reads.set(root, before.add(name))
  }
  return reads
}

const isByParts = (root: string): boolean => root === 'inputs' || root === 'vars' || root === 'steps'
