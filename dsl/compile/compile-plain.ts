import { compileCondition } from './compile-expression.ts'
import { checkNotReadOnly } from './compile-parallel.ts'
import { compileTemplate, templateIn } from './compile-template.ts'
import { complain, type TypeScope } from './compiler.ts'
import { withGiven } from './given-inputs.ts'
import { type StepBody, type CompileContext, rejectKey } from './step-site.ts'
import { sameType, typeText, type Type, mayBeTexts } from '../expression/types.ts'
import { own, defined } from '../util/json.ts'
import { childOf, entriesOf, itemsOf, type YamlNode } from '../yaml/yaml-node.ts'
import type { Template } from '../program/program.ts'

/** Compiles the steps that need neither an action nor an answer: `assert`, `steps`, `set` and `notify`. */

export function assertBody(context: CompileContext): StepBody {
  const conditions = itemsOf(childOf(context.node, 'assert')).flatMap((item) => {
    const [that, otherwise] = [childOf(item, 'that'), childOf(item, 'else')]
    if (that === undefined || otherwise === undefined) return []
    const condition = compileCondition(context, that)
    const { template } = compileTemplate(context, otherwise)
    return condition === undefined ? [] : [{ that: condition, else: template }]
  })
  return { fields: { kind: 'assert', assert: conditions }, scope: context.scope, changes: false }
}

export function groupBody(context: CompileContext): StepBody {
  const { scope, node, key, compileInner } = context
  const block = withGiven(context.compiler, node, { ...context.block, prefix: `${key}/` })
  const { steps, ...inner } = compileInner(scope, childOf(node, 'steps'), block)
  return { fields: { kind: 'steps', steps }, ...inner }
}

export function setBody(context: CompileContext): StepBody {
  const { scope, node } = context
  checkNotReadOnly(context)
  const compiled = entriesOf(childOf(node, 'set')).map(({ key, value }) => {
    const { template, type } = compileTemplate(context, value, `vars.${key}`)
    checkSameType(context, key, value, type)
    return { key, template, type }
  })
  const types = Object.fromEntries(compiled.map(({ key, type }) => [key, type]))
  const set = Object.fromEntries(compiled.map(({ key, template }) => [key, template]))
  const after: TypeScope = { ...scope, vars: { ...scope.vars, ...types } }
  return { fields: { kind: 'set', set }, scope: after, changes: false }
}

/** Reports a variable whose type changes. */
function checkSameType({ compiler, scope }: CompileContext, key: string, node: YamlNode, type: Type): void {
  const before = own(scope.vars, key)
  if (before === undefined || agree(before, type)) return
  const message = `vars.${key} is already ${typeText(before)} and cannot become ${typeText(type)}.`
  complain(compiler, node.range, { code: 'EXPRESSION_TYPE', message, hint: 'Use a different name.' })
}

/** True if two types are compatible. An empty list or map fits any element type, so it can initialize a variable. */
const agree = (a: Type, b: Type): boolean =>
  a.kind === 'dyn' ||
  b.kind === 'dyn' ||
  ('of' in a && b.kind === a.kind ? agree(a.of, b.of) : sameType(a, b))

export function notifyBody(context: CompileContext): StepBody {
  const { scope, node } = context
  const map = childOf(node, 'notify')
  const to = compileTo(context, childOf(map, 'to'))
  rejectKey(context, 'onFailure', {
    code: 'STEP_KEY',
    message: '"onFailure" has no effect here, because a notification never fails the run.',
  })
  const message = templateIn(context, map, 'message')
  return { fields: message && { kind: 'notify', message, ...defined({ to }) }, scope, changes: false }
}

function compileTo(context: CompileContext, to: YamlNode | undefined): Template | undefined {
  if (to === undefined) return undefined
  const { template, type, broken } = compileTemplate(context, to)
  if (!mayBeTexts(type) && broken !== true) {
    const message = `"to" must be a list of channel names, not ${typeText(type)}.`
    complain(context.compiler, to.range, { code: 'WRONG_TYPE', message })
  }
  return template
}
