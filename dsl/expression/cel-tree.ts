import type { ASTNode } from '@marcbachmann/cel-js'
import { nameIn } from './functions/function-spec.ts'
import { loops } from './functions/loops.ts'

/** Functions that iterate over a list and bind a loop variable: `list.filter(m, m.healthy)`. */
const loopNames: ReadonlySet<string> = new Set(loops.flatMap(({ signatures }) => signatures.map(nameIn)))

export function childrenOf(node: ASTNode): readonly ASTNode[] {
  if (node.op === 'value' || node.op === 'id') return []
  if (node.op === '.' || node.op === '.?') return [node.args[0]]
  if (node.op === 'call') return node.args[1]
  if (node.op === 'rcall') return [node.args[1], ...node.args[2]]
  if (node.op === 'map') return node.args.flat()
  return node.op === '!_' || node.op === '-_' ? [node.args] : node.args
}

/** Returns the name of the loop variable, or undefined if the node is not a loop. */
export function loopVariable(node: ASTNode): string | undefined {
  if (node.op !== 'rcall' || !loopNames.has(node.args[0]) || node.args[2].length < 2) return undefined
  const first = node.args[2][0]
  return first?.op === 'id' ? first.args : undefined
}

/** Returns the arguments that a loop evaluates for each item, or undefined if the node is not a loop. */
export function loopBody(node: ASTNode): readonly ASTNode[] | undefined {
  return node.op === 'rcall' && loopVariable(node) !== undefined ? node.args[2].slice(1) : undefined
}

export function everyNode(root: ASTNode): readonly ASTNode[] {
  const nodes: ASTNode[] = []
  const visit = (node: ASTNode): void => {
    nodes.push(node)
    childrenOf(node).forEach(visit)
  }
  visit(root)
  return nodes
}

/**
 * Returns the maximum loop nesting depth. Chained loops do not count as nested, unless they build maps with computed
 * keys: each `.map(x, {x: x})` doubles both the size of the type and the cost of type checking.
 */
export function loopDepth(root: ASTNode): number {
  const depths = childrenOf(root).map(loopDepth)
  const deepest = Math.max(0, ...depths)
  const body = loopBody(root)
  if (body === undefined) return deepest
  if (body.flatMap(everyNode).some(hasComputedKey)) return deepest + 1
  return Math.max(deepest, 1 + Math.max(...depths.slice(1)))
}

const hasComputedKey = (node: ASTNode): boolean =>
  node.op === 'map' && node.args.some(([key]) => key.op !== 'value')

/** Returns the dot-notation prefix of each path that an expression reads: `['steps', 'before', 'members']`. */
export function readsOf(
  root: ASTNode,
  bound: ReadonlySet<string> = new Set(),
): readonly (readonly string[])[] {
  const dotted = dottedPath(root)
  if (dotted !== undefined) return bound.has(dotted[0] ?? '') ? [] : [dotted]
  const name = loopVariable(root)
  if (root.op !== 'rcall' || name === undefined)
    return childrenOf(root).flatMap((child) => readsOf(child, bound))
  const inside = new Set([...bound, name])
  return [...readsOf(root.args[1], bound), ...root.args[2].flatMap((child) => readsOf(child, inside))]
}

function dottedPath(node: ASTNode): readonly string[] | undefined {
  if (node.op === 'id') return [node.args]
  if (node.op !== '.') return undefined
  const left = dottedPath(node.args[0])
  return left === undefined ? undefined : [...left, node.args[1]]
}
