import { leaveScope } from './absent.ts'
import { compileCondition, compileExpression } from './compile-expression.ts'
import { checkNotReadOnly, parallelBlock } from './compile-parallel.ts'
import { compileTemplate } from './compile-template.ts'
import { complain, rootNames, type TypeScope } from './compiler.ts'
import type { StepSource } from './runbook-schema.ts'
import type { StepBody, CompileContext } from './step-site.ts'
import { dyn, sameType, typeText, type Type } from '../expression/types.ts'
import { own } from '../util/json.ts'
import { childOf, entriesOf, itemsOf, type YamlNode } from '../yaml/yaml-node.ts'

/** Compiles the steps that need neither an action nor a person: `assert`, `forEach`, `steps` and `set`. */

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

export function forEachBody(context: CompileContext, source: StepSource['forEach']): StepBody {
  const { scope, node, block, key, compileInner } = context
  const expected = { text: 'a list', accepts: ({ kind }: Type) => kind === 'list' }
  const list = compileExpression(context, childOf(node, 'forEach') ?? node, expected)
  checkLoopName(context, source.as)
  const item = list?.type.kind === 'list' ? list.type.of : dyn
  const withItem: TypeScope = { ...scope, locals: { ...scope.locals, [source.as]: item } }
  const isParallel = (source.maxParallel ?? 1) > 1
  const prefix = `${key}/`
  const inner = compileInner(
    withItem,
    childOf(node, 'steps'),
    isParallel ? parallelBlock(block, scope, prefix) : { ...block, prefix },
  )
  const fields = list && {
    kind: 'forEach' as const,
    forEach: list.expression,
    as: source.as,
    steps: inner.steps,
    ...(isParallel ? { maxParallel: source.maxParallel } : {}),
  }
  const after = leaveScope(scope, inner.scope, (path) => `${path} can be read only inside its forEach.`)
  return { fields, scope: after, changes: inner.changes }
}

function checkLoopName({ compiler, scope, node }: CompileContext, name: string): void {
  if (!rootNames.includes(name) && !Object.hasOwn(scope.locals, name) && !reservedWords.has(name)) return
  const at = childOf(node, 'as') ?? childOf(node, 'forEach') ?? node
  const message = `The name "${name}" is already in use.`
  complain(compiler, at.range, { code: 'NAME_TAKEN', message, hint: 'Choose another name with "as".' })
}

/** Keywords, functions and types of CEL. */
const reservedWords: ReadonlySet<string> = new Set(
  (
    'as break const continue else for function if import let loop package namespace return var void while ' +
    'prototype cel string bool int uint double map list bytes type dyn optional'
  ).split(' '),
)

export function groupBody({ scope, node, block, key, compileInner }: CompileContext): StepBody {
  const inner = compileInner(scope, childOf(node, 'steps'), { ...block, prefix: `${key}/` })
  return { fields: { kind: 'steps', steps: inner.steps }, scope: inner.scope, changes: inner.changes }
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

/** Reports a variable that changes its type. */
function checkSameType({ compiler, scope }: CompileContext, key: string, node: YamlNode, type: Type): void {
  const before = own(scope.vars, key)
  if (before === undefined || before.kind === 'dyn' || type.kind === 'dyn' || sameType(before, type)) return
  const message = `vars.${key} is already ${typeText(before)} and cannot become ${typeText(type)}.`
  complain(compiler, node.range, { code: 'EXPRESSION_TYPE', message, hint: 'Use another name.' })
}
