import { cached } from '../../util/cached.ts'
import { isJsonList, isRecord, type Json, type Values } from '../../util/json.ts'
import { mapEntries, limits } from './work.ts'
import { grouped } from '../../util/duration.ts'

/** A value inside cel-js. Objects become Maps, so that keys such as `constructor` have no special meaning. */
export type CelValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly CelValue[]
  | ReadonlyMap<string, CelValue>

/** The paths in `Expression.doubles` as a tree. */
export interface DoubleTree {
  readonly isDouble: boolean
  readonly children: ReadonlyMap<string, DoubleTree>
}

const none: DoubleTree = { isDouble: false, children: new Map() }

const everyChild = new Map<string, DoubleTree>()
export const allDoubles: DoubleTree = { isDouble: true, children: everyChild }
everyChild.set('*', allDoubles)

export const doubleTree = (paths: readonly string[]): DoubleTree => grow(paths.map((path) => path.split('.')))

function grow(paths: readonly (readonly string[])[]): DoubleTree {
  const heads = new Set(paths.flatMap(([head]) => (head === undefined ? [] : [head])))
  const children = [...heads].map((head): readonly [string, DoubleTree] => [
    head,
    grow(paths.filter(([first]) => first === head).map((path) => path.slice(1))),
  ])
  return { isDouble: paths.some((path) => path.length === 0), children: new Map(children) }
}

export function childTree(tree: DoubleTree, key: string): DoubleTree {
  return tree.children.get(key) ?? tree.children.get('*') ?? none
}

/** The number of values that can still be converted. */
export interface Budget {
  values: number
}

/** Converts JSON to a CEL value. Integers become `int` unless `tree` marks them as doubles. Throws if over budget. */
export function toCel(value: Json, tree: DoubleTree, budget: Budget, depth = 0): CelValue {
  if (budget.values-- <= 0)
    throw new Error(`the values it reads have more than ${grouped(limits.parts)} elements`)
  if (typeof value === 'number') return Number.isSafeInteger(value) && !tree.isDouble ? BigInt(value) : value
  if (value === null || typeof value !== 'object') return value
  if (depth > limits.depth)
    throw new Error(`a value that it reads is nested more than ${limits.depth} levels deep`)
  const known = largeValues(tree).get(value)
  if (known !== undefined && known.depth === depth && known.parts <= budget.values) {
    budget.values -= known.parts
    return known.converted
  }
  const before = budget.values
  const inner = (item: Json, key: string) => toCel(item, childTree(tree, key), budget, depth + 1)
  const converted = isJsonList(value) ? listOf(value, inner) : mapOf(value, inner)
  const parts = before - budget.values
  if (parts > smallParts) largeValues(tree).set(value, { converted, parts, depth })
  return converted
}

type Convert = (item: Json, key: string) => CelValue

/** `list.map` would return an array from the list's own realm, which cel-js does not recognize. */
const listOf = (list: readonly Json[], convert: Convert): CelValue =>
  [...list].map((item) => convert(item, '*'))

function mapOf(map: Values, convert: Convert): CelValue {
  const converted = new Map<string, CelValue>()
  for (const [key, item] of Object.entries(map)) converted.set(key, convert(item, key))
  return converted
}

/** A value with no more parts than this is converted faster than it is cached. */
const smallParts = 20

/** Caches large values, which every iteration of a loop might read. This is safe because values are immutable. */
const largeValues = cached(
  (_tree: DoubleTree) => new WeakMap<object, { converted: CelValue; parts: number; depth: number }>(),
)

/**
 * Converts a CEL value to JSON. Throws for values that JSON cannot represent (infinity, integers beyond 2^53,
 * timestamps and bytes) and for oversized values, which a short expression can build by repeating one element.
 */
export function fromCel(value: unknown, left: { parts: number; characters: number } = { ...limits }): Json {
  if (typeof value === 'string') left.characters -= value.length
  if (left.parts-- <= 0) throw new Error(`its value has more than ${grouped(limits.parts)} elements`)
  if (left.characters < 0) throw new Error(`its value has more than ${grouped(limits.characters)} characters`)
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value === 'number') return finite(value)
  if (typeof value === 'bigint') return exact(value)
  if (typeof value !== 'object') return collectionFromCel(value, left)
  const known = largeResults.get(value)
  if (known !== undefined && known.parts <= left.parts && known.characters <= left.characters) {
    left.parts -= known.parts
    left.characters -= known.characters
    return known.json
  }
  const { parts, characters } = left
  const json = collectionFromCel(value, left)
  if (parts - left.parts > smallParts)
    largeResults.set(value, { json, parts: parts - left.parts, characters: characters - left.characters })
  return json
}

/** A runbook passes the same large outputs from step to step. */
const largeResults = new WeakMap<object, { json: Json; parts: number; characters: number }>()

function collectionFromCel(value: unknown, left: { parts: number; characters: number }): Json {
  if (Array.isArray(value)) return value.map((item) => fromCel(item, left))
  if (!(value instanceof Map) && !(isRecord(value) && Object.getPrototypeOf(value) === Object.prototype))
    throw new Error('its value is not a string, number, bool, list or map')
  const entries = mapEntries(value).map(([key, item]) => [String(key), fromCel(item, left)] as const)
  left.characters -= entries.reduce((sum, [key]) => sum + key.length, 0)
  return Object.fromEntries(entries)
}

function finite(value: number): number {
  if (!Number.isFinite(value)) throw new Error(`its value is ${value}`)
  return Object.is(value, -0) ? 0 : value
}

function exact(value: bigint): number {
  const number = Number(value)
  if (!Number.isSafeInteger(number)) throw new Error(`its value ${value} is too large for JSON`)
  return number
}
