import type { ASTNode } from '@marcbachmann/cel-js'
import { stepsOf } from './cel-meter.ts'
import { sortedByKeys } from './functions/order.ts'
import { spend } from './functions/work.ts'

interface MacroCall {
  readonly args: readonly ASTNode[]
  readonly receiver: ASTNode
}

/** The arguments that cel-js 8.0.0 passes to a macro. They are missing from the cel-js type declarations. */
interface MacroContext {
  forkWithVariable(name: string, type: unknown): MacroContext
  reuse(parent: MacroContext): MacroContext
  setIterValue(value: unknown, evaluator: unknown): MacroContext
}
interface Checker {
  check(node: ASTNode, context: MacroContext): { readonly kind: string; readonly valueType?: unknown }
  createError(code: string, message: string, node: ASTNode): Error
}
export interface Evaluator {
  run(node: ASTNode, context: unknown): unknown
}

/** The macro `list.sortedBy(m, m.name)`. */
export function sortedBy({ args, receiver }: MacroCall) {
  const [item, key] = args
  const steps = stepsOf(args)
  let inner: MacroContext | undefined
  return {
    typeCheck(checker: Checker, _macro: unknown, context: MacroContext) {
      const list = checker.check(receiver, context)
      if (item?.op !== 'id' || key === undefined) {
        throw checker.createError(
          'invalid_macro_argument',
          'sortedBy(name, key) requires a variable name as its first argument',
          item ?? receiver,
        )
      }
      if (list.kind !== 'list' && list.kind !== 'dyn') {
        throw checker.createError('invalid_comprehension_range', 'sortedBy requires a list', receiver)
      }
      inner = context.forkWithVariable(item.args, list.kind === 'list' ? list.valueType : list)
      checker.check(key, inner)
      return list
    },
    evaluate(evaluator: Evaluator, _macro: unknown, context: MacroContext) {
      const list = evaluator.run(receiver, context)
      if (!Array.isArray(list) || inner === undefined || key === undefined)
        throw new Error('sortedBy requires a list')
      const scope = inner.reuse(context)
      spend(list.length * steps)
      const keys = list.map((value: unknown) => evaluator.run(key, scope.setIterValue(value, evaluator)))
      return sortedByKeys(list, keys)
    },
  }
}
