import { checkExpression } from '../expression/check-expression.ts'
import type { Type } from '../expression/types.ts'
import type { YamlNode } from '../yaml/yaml-node.ts'
import { compileExpression, type TypedExpression } from './compile-expression.ts'
import { compileTemplate } from './compile-template.ts'
import { complain, originOf, type ScopeContext } from './compiler.ts'
import type { Template } from '../program/program.ts'
import { isJsonList, type Json } from '../util/json.ts'

/** Compiles the items of a `forEach`: an expression or a YAML list. Undefined if it has errors. */
export function compileItems(context: ScopeContext, node: YamlNode): TypedExpression | undefined {
  if (node.kind !== 'list')
    return compileExpression(context, node, { text: 'a list', accepts: ({ kind }: Type) => kind === 'list' })
  const { compiler, scope } = context
  const before = compiler.problems.length
  const { template, type } = compileTemplate(context, node, 'item')
  if (compiler.problems.length > before) return undefined
  const source = sourceOfTemplate(template)
  const checked = checkExpression(source, compiler.environmentOf(scope), () => undefined)
  if (!checked.ok) {
    const hint = 'Store the list in a variable with "set", then use "forEach: vars.NAME".'
    return complain(compiler, node.range, { ...checked.complaint, hint })
  }
  const { roots, doubles } = checked
  const at = originOf(compiler, node.range.start)
  return { expression: { source, at, roots, ...(doubles.length > 0 && { doubles }) }, type }
}

/** Converts a template to the source of an equivalent expression. */
function sourceOfTemplate(template: Template): string {
  switch (template.kind) {
    case 'literal':
      return literal(template.value)
    case 'expression':
      return template.expression.source
    case 'text':
      return template.parts
        .map((part) => (typeof part === 'string' ? literal(part) : `string(${part.source})`))
        .join(' + ')
    case 'file':
      return `template(${literal(template.path)})`
    case 'list':
      return list(template.items.map(sourceOfTemplate))
    case 'map':
      return map(template.entries, sourceOfTemplate)
  }
}

function literal(value: Json): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  return isJsonList(value) ? list(value.map(literal)) : map(value, literal)
}

const list = (items: readonly string[]): string => `[${items.join(', ')}]`

const map = <Value>(entries: Readonly<Record<string, Value>>, source: (value: Value) => string): string =>
  `{${Object.entries(entries)
    .map(([key, value]) => `${literal(key)}: ${source(value)}`)
    .join(', ')}}`
