import type { ASTNode } from '@marcbachmann/cel-js'
import { isJsonList, isJsonMap, type Json, own, type Values } from '../util/json.ts'
import { childrenOf, loopVariable } from './cel-tree.ts'

/** Finds the parts of a large variable that an expression reads, so that the rest can be omitted. */

/** A variable followed by fields and indexes: `inventory.hosts[inputs.host].vars`. */
interface Chain {
  readonly root: string
  readonly keys: readonly Key[]
}

/**
 * One link in a chain: a field name, a list index, the value of another chain, `each` (every list item or map key), or
 * `computed` (a key that only CEL can evaluate).
 */
type Key = { readonly name: string } | number | Chain | 'each' | 'computed'

export interface PartRead {
  readonly keys: readonly Key[]
  /** False if only the existence of the part matters, as in `has(…)`. */
  readonly whole: boolean
  /** True if the expression fails without this part. */
  readonly sure: boolean
}

interface Place {
  /** The chains that the enclosing loop variables refer to. Undefined for a computed value. */
  readonly bound: ReadonlyMap<string, Chain | undefined>
  readonly sure: boolean
}

/** Returns the parts of the variable `root` that an expression reads. */
export function partsRead(ast: ASTNode, root: string): readonly PartRead[] {
  const reads: PartRead[] = []

  /** `beyond` is set for an existence check. It lists the keys below the node, or is empty to check the node itself. */
  function visit(node: ASTNode, place: Place, beyond?: readonly Key[]): void {
    const chain = chainOf(node, place)
    if (chain === undefined) return visitInside(node, place)
    if (chain.root === root && !place.bound.has(variableOf(node)))
      reads.push({ keys: [...chain.keys, ...(beyond ?? [])], whole: beyond === undefined, sure: place.sure })
    for (const index of indexesOf(node)) visit(index, place)
  }

  function visitInside(node: ASTNode, place: Place): void {
    const maybe = { ...place, sure: false }
    const [first, ...others] = childrenOf(node)
    if (first === undefined) return
    const called = node.op === 'call' || node.op === 'rcall' ? node.args[0] : ''
    const variable = loopVariable(node)
    if (variable !== undefined) {
      // A loop reads only the keys of a map, but the whole items of a list.
      visit(first, place, ['each'])
      const list = chainOf(first, place)
      const bound = new Map(place.bound).set(variable, list && { ...list, keys: [...list.keys, 'each'] })
      const sure = place.sure && others.length === 2 && (called === 'map' || called === 'filter')
      for (const body of others.slice(1)) visit(body, { bound, sure })
    } else if (called === 'has') visit(first, maybe, [])
    else if (called === 'size' && others.length === 0) visit(first, place, ['each'])
    else if (node.op === 'in') {
      visit(first, place)
      visit(node.args[1], maybe, [keyOf(first, place)])
    } else {
      // CEL ignores an error on one side of `&&` and `||` if the other side determines the result.
      const isLazy = node.op === '&&' || node.op === '||'
      visit(first, isLazy ? maybe : place)
      for (const other of others) visit(other, isLazy || node.op === '?:' ? maybe : place)
    }
  }

  visit(ast, { bound: new Map(), sure: true })
  return reads
}

function chainOf(node: ASTNode, place: Place): Chain | undefined {
  if (node.op === 'id')
    return place.bound.has(node.args) ? place.bound.get(node.args) : { root: node.args, keys: [] }
  if (node.op !== '.' && node.op !== '[]') return undefined
  const left = chainOf(node.args[0], place)
  const key = node.op === '.' ? { name: node.args[1] } : keyOf(node.args[1], place)
  return left && { ...left, keys: [...left.keys, key] }
}

function keyOf(node: ASTNode, place: Place): Key {
  if (node.op === 'value' && typeof node.args === 'string') return { name: node.args }
  if (node.op === 'value' && typeof node.args === 'bigint') return Number(node.args)
  return chainOf(node, place) ?? 'computed'
}

function variableOf(chain: ASTNode): string {
  if (chain.op === '.' || chain.op === '[]') return variableOf(chain.args[0])
  return chain.op === 'id' ? chain.args : ''
}

function indexesOf(chain: ASTNode): readonly ASTNode[] {
  if (chain.op === '[]') return [...indexesOf(chain.args[0]), chain.args[1]]
  return chain.op === '.' ? indexesOf(chain.args[0]) : []
}

/** The names that might be read at each level. Undefined means any name. */
export type PartPath = readonly (readonly string[] | undefined)[]

/** Resolves keys to names in a scope. Only one level can have several names, which keeps the number of paths small. */
export function pathOf(keys: readonly Key[], scope: Values): PartPath {
  const path = keys.map((key) => namesOf(key, scope))
  const several = path.findIndex((names) => names !== undefined && names.length > 1)
  return path.map((names, level) =>
    level > several && names !== undefined && names.length > 1 ? undefined : names,
  )
}

function namesOf(key: Key, scope: Values): readonly string[] | undefined {
  if (typeof key !== 'object') return undefined
  if ('name' in key) return [key.name]
  const values = valuesOf(key, scope)?.filter((value) => value !== null)
  return values?.every((value) => typeof value === 'string') === true ? values : undefined
}

/** Returns the possible values of a chain, or undefined if the scope does not determine them. */
function valuesOf({ root, keys }: Chain, scope: Values): readonly Json[] | undefined {
  let values: readonly (Json | undefined)[] = [own(scope, root)]
  for (const key of keys) {
    const names = namesOf(key, scope)
    if (key === 'each') values = values.flatMap(itemsOf)
    else if (typeof key === 'number')
      values = values.map((value) => (isJsonList(value) ? value[key] : undefined))
    else if (names === undefined || (names.length > 1 && values.length > 1)) return undefined
    else
      values = values.flatMap((value) =>
        names.map((name) => (isJsonMap(value) ? own(value, name) : undefined)),
      )
  }
  return values.every((value) => value !== undefined) ? values : undefined
}

function itemsOf(value: Json | undefined): readonly (Json | undefined)[] {
  if (isJsonList(value)) return value
  return isJsonMap(value) ? Object.keys(value) : [undefined]
}
