import type { ASTNode } from '@marcbachmann/cel-js'
import type { Evaluator } from './sorted-by.ts'

/**
 * Makes errors in conditions fatal. Standard CEL evaluates `failing || true` to true, and `exists` ignores items that
 * fail, so a check that cannot be evaluated could pass. Here the left operand is evaluated first, the right one only
 * if needed, and any error fails the expression. Relies on cel-js 8.0.0 internals that its type declarations omit.
 */
export function makeStrict(node: ASTNode): void {
  if (node.op === '||' || node.op === '&&') makeOperatorStrict(node, node.args, node.op === '||')
  const settings = partOf(partOf(partOf(node, 'meta'), 'alternate'), 'args')
  if (partOf(settings, 'kind') === 'quantifier') Reflect.set(Object(settings), 'errorsAreFatal', true)
}

/** `decisive` is the value of the left operand that makes the right one irrelevant. */
function makeOperatorStrict(node: ASTNode, [left, right]: readonly ASTNode[], decisive: boolean): void {
  const setMeta: unknown = partOf(node, 'setMeta')
  if (typeof setMeta !== 'function') throw new Error('This version of cel-js has no node.setMeta')
  const evaluate = (evaluator: Evaluator, _node: ASTNode, context: unknown) =>
    boolOf(evaluator, left, context) === decisive ? decisive : boolOf(evaluator, right, context)
  setMeta.call(node, 'evaluate', evaluate)
}

function boolOf(evaluator: Evaluator, node: ASTNode | undefined, context: unknown): boolean {
  const value = node === undefined ? undefined : evaluator.run(node, context)
  if (typeof value === 'boolean') return value
  throw new Error('"||" and "&&" require a boolean on both sides')
}

function partOf(value: unknown, key: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined
}
