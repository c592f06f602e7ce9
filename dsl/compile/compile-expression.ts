import {
  checkExpression,
  checkRead,
  type CheckedExpression,
  type Explain,
} from '../expression/check-expression.ts'
import {
  complain,
  originOf,
  variablesOf,
  type Compiler,
  type TypeScope,
  type ScopeContext,
} from './compiler.ts'
import { warnOfHas } from './no-effect.ts'
import type { Expression } from '../program/program.ts'
import { rangeInside } from '../yaml/scalar-positions.ts'
import type { Range } from '../yaml/source.ts'
import { splitTemplate } from '../expression/template-text.ts'
import { typeText, type Type } from '../expression/types.ts'
import type { ScalarNode, YamlNode } from '../yaml/yaml-node.ts'

export interface TypedExpression {
  readonly expression: Expression
  readonly type: Type
}

/**
 * Compiles a value that must be an expression, with or without `${{ }}`. Returns undefined if the expression has
 * errors.
 */
export function compileExpression(
  context: ScopeContext,
  node: YamlNode,
  expected: { readonly text: string; readonly accepts: (type: Type) => boolean },
): TypedExpression | undefined {
  const { compiler } = context
  const found = sourceIn(compiler, node)
  if (found === undefined) return undefined
  const typed = compileSource(context, found)
  if (typed === undefined || typed.type.kind === 'dyn' || expected.accepts(typed.type)) return typed
  const message = `This must be ${expected.text}, not ${typeText(typed.type)}.`
  const range = rangeInside(compiler.source, found.node, found.range)
  const hint = expected.accepts({ kind: 'bool' }) ? comparisons[typed.type.kind] : undefined
  return complain(compiler, range, { code: 'EXPRESSION_TYPE', message, hint })
}

/** Hints for authors who expect non-empty values to be truthy, as in other languages. */
const comparisons: Readonly<Partial<Record<Type['kind'], string>>> = {
  string: 'Compare it: x != "".',
  int: 'Compare it: x != 0.',
  list: 'Compare it: size(x) > 0.',
  nullable: 'Compare it: x != null.',
}

export function compileCondition(context: ScopeContext, node: YamlNode): Expression | undefined {
  const { compiler } = context
  const expected = { text: 'a condition (bool)', accepts: ({ kind }: Type) => kind === 'bool' }
  const typed = compileExpression(context, node, expected)
  if (typed?.type.kind !== 'dyn') return typed?.expression
  // The type may be unknown because of an error that was already reported.
  if (compiler.problems.length > 0) return undefined
  const message = 'The type of this expression is unknown. A condition must be a bool.'
  return complain(compiler, node.range, {
    code: 'EXPRESSION_TYPE',
    message,
    hint: 'Compare it with a value: x == true.',
  })
}

/** Compiles an expression. Undefined if it has errors. */
export function compileSource(context: ScopeContext, found: FoundSource): TypedExpression | undefined {
  const { compiler, scope } = context
  const { node, source, range } = found
  const checked = checkRead(source, variablesOf(scope)) ?? checkOnce(context, found)
  if (!checked.ok) {
    const { start, end } = checked.range
    const inside = { start: range.start + start, end: range.start + end }
    return complain(compiler, rangeInside(compiler.source, node, inside), checked.complaint)
  }
  const { type, roots, doubles } = checked
  const place = rangeInside(compiler.source, node, range)
  if (!isJson(type)) {
    const message = `A ${typeText(type)} can be used only inside an expression.`
    return complain(compiler, place, { code: 'EXPRESSION_TYPE', message, hint: conversionOf(type) })
  }
  warnOfHas(context, source, place)
  const at = originOf(compiler, place.start)
  return { expression: { source, at, roots, ...(doubles.length === 0 ? {} : { doubles }) }, type }
}

/**
 * Checks an expression and caches the result, because several runbooks may call the same file. Nothing is cached after
 * an error, because types may be missing.
 */
function checkOnce({ compiler, scope }: ScopeContext, found: FoundSource): CheckedExpression {
  const { node, source, range } = found
  const { checked } = compiler.shared
  const known = checked.get(node)?.get(range.start)
  if (known !== undefined) return known
  const result = checkExpression(source, compiler.environmentOf(scope), explainFor(compiler, scope))
  if (result.ok && compiler.problems.length === 0)
    checked.set(node, (checked.get(node) ?? new Map<number, CheckedExpression>()).set(range.start, result))
  return result
}

function conversionOf(type: Type): string {
  if ('of' in type) return conversionOf(type.of)
  const isDuration = type.kind === 'other' && type.name === 'duration'
  return isDuration ? 'Convert it with ….getMilliseconds().' : 'Convert it with string(…).'
}

function isJson(type: Type): boolean {
  if (type.kind === 'list' || type.kind === 'map' || type.kind === 'nullable') return isJson(type.of)
  return type.kind !== 'other'
}

/** An expression and its `range` in the value of a scalar. */
interface FoundSource {
  readonly node: ScalarNode
  readonly source: string
  readonly range: Range
}

function sourceIn(compiler: Compiler, node: YamlNode): FoundSource | undefined {
  if (node.kind === 'scalar' && typeof node.value === 'boolean')
    return { node, source: String(node.value), range: { start: 0, end: 1 } }
  if (node.kind !== 'scalar' || typeof node.value !== 'string')
    return complain(compiler, node.range, { code: 'WRONG_TYPE', message: 'This must be an expression.' })
  if (node.value.includes('${{')) return sourceInTemplate(compiler, node, node.value)
  const source = node.value.trim()
  if (source === '')
    return complain(compiler, node.range, { code: 'WRONG_VALUE', message: 'The expression is empty.' })
  const start = node.value.indexOf(source)
  return { node, source, range: { start, end: start + source.length } }
}

function sourceInTemplate(compiler: Compiler, node: ScalarNode, value: string): FoundSource | undefined {
  const split = splitTemplate(value)
  const parts = split.ok ? split.parts.filter((part) => part.kind !== 'text' || part.text.trim() !== '') : []
  const [only, ...others] = parts
  if (only?.kind === 'expression' && others.length === 0)
    return { node, source: only.source, range: only.range }
  const message = split.ok
    ? 'This must be a single expression, with no text outside the "${{ }}".'
    : split.message
  const hint = 'Write the expression without "${{ }}".'
  return complain(compiler, node.range, { code: 'TEMPLATE', message, hint })
}

function explainFor({ ids }: Compiler, scope: TypeScope): Explain {
  return (owner, name) => {
    if (owner?.kind !== 'object' || (owner.name !== 'steps' && owner.name !== 'vars')) return undefined
    const absent = scope.absent[`${owner.name}.${name}`]
    if (absent !== undefined) return { code: 'MAY_BE_ABSENT', ...absent }
    if (owner.name !== 'steps' || !ids.has(name)) return undefined
    const message = `The outputs of step "${name}" cannot be read here.`
    const hint =
      'Only earlier steps can be read, and only uses, gate, call, approve and manual steps have outputs.'
    return { code: 'UNKNOWN_NAME', message, hint }
  }
}
