import { isJsonList, isRecord, type Json } from '../util/json.ts'

/** A value inside cel-js. Objects become Maps, so that keys such as `constructor` have no special meaning. */
export type CelValue =
  null | boolean | number | bigint | string | readonly CelValue[] | ReadonlyMap<string, CelValue>

/** The paths in `Expression.doubles` as a tree. */
export interface DoubleTree {
  readonly isDouble: boolean
  readonly children: ReadonlyMap<string, DoubleTree>
}

const none: DoubleTree = { isDouble: false, children: new Map() }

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

/** Limits on the variables of an expression. They bound the time that an evaluation can take. */
export interface Budget {
  /** Smaller for an expression with more loops inside each other. */
  readonly maxListLength: number
  /** How many more values may be converted. */
  values: number
}

const maxIterations = 1_000_000
const maxValues = 200_000

export function budgetFor(loops: number): Budget {
  return { maxListLength: Math.floor(maxIterations ** (1 / Math.max(1, loops))) + 1, values: maxValues }
}

/** Converts integers to `int` unless the tree marks them as doubles. Throws when the budget is exceeded. */
export function toCel(value: Json, tree: DoubleTree, budget: Budget): CelValue {
  if (budget.values-- <= 0) throw new Error(`the values it reads have more than ${maxValues} parts`)
  if (typeof value === 'number') return Number.isSafeInteger(value) && !tree.isDouble ? BigInt(value) : value
  if (value === null || typeof value !== 'object') return value
  if (isJsonList(value)) {
    if (value.length > budget.maxListLength)
      throw new Error(`a list of ${value.length} items is too long for its loops`)
    // `value.map` would return an array of the realm that the value comes from, which cel-js does not recognise.
    return Array.from(value, (item) => toCel(item, childTree(tree, '*'), budget))
  }
  return new Map(Object.entries(value).map(([key, item]) => [key, toCel(item, childTree(tree, key), budget)]))
}

/** Throws for values that JSON cannot represent: infinity, integers beyond 2^53, timestamps and bytes. */
export function fromCel(value: unknown): Json {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value === 'number') return finite(value)
  if (typeof value === 'bigint') return exact(value)
  if (Array.isArray(value)) return value.map(fromCel)
  if (value instanceof Map) return fromEntries([...value])
  if (isRecord(value) && Object.getPrototypeOf(value) === Object.prototype)
    return fromEntries(Object.entries(value))
  throw new Error('its value is not a string, number, bool, list or map')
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

function fromEntries(entries: readonly (readonly [unknown, unknown])[]): Json {
  return Object.fromEntries(entries.map(([key, value]) => [String(key), fromCel(value)]))
}
