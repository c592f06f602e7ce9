import { compileSource } from './compile-expression.ts'
import { compileTemplateFile } from './compile-template-file.ts'
import { complain, type ScopeContext } from './compiler.ts'
import { warnOfPlainText } from './plain-text.ts'
import { templatePathIn } from './template-paths.ts'
import type { Json } from '../util/json.ts'
import type { Expression, Template } from '../program/program.ts'
import { rangeInside } from '../yaml/scalar-positions.ts'
import { splitTemplate, type TemplatePart } from '../expression/template-text.ts'
import { common, dyn, fieldTypeName, objectType, text, typeOfJson, type Type } from '../expression/types.ts'
import {
  toJson,
  type ListNode,
  type MapNode,
  type ScalarNode,
  type YamlNode,
  childOf,
} from '../yaml/yaml-node.ts'

/** A template with its type. Its parts are kept, so that each can be checked at its own source position. */
export interface CompiledTemplate {
  readonly node: YamlNode
  readonly template: Template
  readonly type: Type
  /** Set if an error has been reported. The template needs no further checks. */
  readonly broken?: true
  readonly items?: readonly CompiledTemplate[]
  readonly entries?: ReadonlyMap<string, CompiledTemplate>
}

/** Compiles a template. Parts with errors become null, of type `dyn`. `name` names the type if it is an object. */
export function compileTemplate(context: ScopeContext, node: YamlNode, name = 'value'): CompiledTemplate {
  if (node.kind === 'list') return listTemplate(context, node, name)
  if (node.kind === 'map') return mapTemplate(context, node, name)
  if (typeof node.value === 'string') return textTemplate(context, node, node.value)
  return literal(node, node.value)
}

/** Compiles the value of a key. Undefined if the map does not have the key. */
export function templateIn(
  context: ScopeContext,
  map: YamlNode | undefined,
  key: string,
): Template | undefined {
  const node = childOf(map, key)
  return node && compileTemplate(context, node).template
}

/** Treats a node as a literal, without evaluating `${{ }}`. */
export function literalTemplate(node: YamlNode): CompiledTemplate {
  const whole = literal(node, toJson(node))
  if (node.kind === 'list') return { ...whole, items: node.items.map(literalTemplate) }
  if (node.kind === 'scalar') return whole
  return { ...whole, entries: new Map(node.entries.map(({ key, value }) => [key, literalTemplate(value)])) }
}

function literal(node: YamlNode, value: Json): CompiledTemplate {
  return { node, template: { kind: 'literal', value }, type: typeOfJson(value, 'value') }
}

function broken(node: YamlNode): CompiledTemplate {
  return { node, template: { kind: 'literal', value: null }, type: dyn, broken: true }
}

function listTemplate(context: ScopeContext, node: ListNode, name: string): CompiledTemplate {
  const items = node.items.map((item) => compileTemplate(context, item, name))
  const values = items.map(({ template }) => template)
  const type: Type = { kind: 'list', of: common(items.map((item) => item.type)) }
  const template: Template = values.every(isLiteral)
    ? { kind: 'literal', value: values.map(({ value }) => value) }
    : { kind: 'list', items: values }
  return { node, template, type, items }
}

function mapTemplate(context: ScopeContext, node: MapNode, name: string): CompiledTemplate {
  for (const { key, keyRange } of node.entries) {
    const message = '"${{ }}" is not evaluated in a key.'
    const hint = 'Make the whole map an expression: ${{ {inputs.name: inputs.value} }}.'
    if (key.includes('${{')) complain(context.compiler, keyRange, { code: 'TEMPLATE', message, hint })
  }
  const entries = node.entries.map(
    ({ key, value }) => [key, compileTemplate(context, value, fieldTypeName(name, key))] as const,
  )
  const values = entries.map(([key, { template }]) => [key, template] as const)
  const type = objectType(name, Object.fromEntries(entries.map(([key, entry]) => [key, entry.type])))
  const literals = values.flatMap(([key, value]) => (isLiteral(value) ? [[key, value.value] as const] : []))
  const template: Template =
    literals.length === values.length
      ? { kind: 'literal', value: Object.fromEntries(literals) }
      : { kind: 'map', entries: Object.fromEntries(values) }
  return { node, template, type, entries: new Map(entries) }
}

function isLiteral(template: Template): template is Extract<Template, { readonly kind: 'literal' }> {
  return template.kind === 'literal'
}

function textTemplate(context: ScopeContext, node: ScalarNode, value: string): CompiledTemplate {
  const path = templatePathIn(value)
  if (path !== undefined) {
    const template = compileTemplateFile(context, node, path)
    return template ? { node, template, type: text } : { ...broken(node), type: text }
  }
  const split = splitTemplate(value)
  if (!split.ok) {
    const range = rangeInside(context.compiler.source, node, split.range)
    complain(context.compiler, range, { code: 'TEMPLATE', message: split.message })
    return broken(node)
  }
  warnOfPlainText(context, node, value)
  const [only, ...others] = split.parts
  if (only === undefined || others.length > 0) return mixedTemplate(context, node, split.parts)
  if (only.kind === 'text') return literal(node, only.text)
  const typed = compileSource(context, { node, ...only })
  if (typed === undefined) return broken(node)
  return { node, template: { kind: 'expression', expression: typed.expression }, type: typed.type }
}

/** Compiles text that contains expressions. The result has type string, even if an expression has errors. */
function mixedTemplate(
  context: ScopeContext,
  node: ScalarNode,
  parts: readonly TemplatePart[],
): CompiledTemplate {
  const compiled = parts.map((part): string | Expression | undefined =>
    part.kind === 'text' ? part.text : compileSource(context, { node, ...part })?.expression,
  )
  const valid = compiled.filter((part) => part !== undefined)
  if (valid.length < parts.length) return { ...broken(node), type: text }
  return { node, template: { kind: 'text', parts: valid }, type: text }
}
