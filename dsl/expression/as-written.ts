import { evaluate, render } from './expression.ts'
import { orElse } from '../util/attempt.ts'
import { isRecord, type Json, mapValues, type Values } from '../util/json.ts'
import type { Expression, FilePart, Template } from '../program/program.ts'

/**
 * Converts a part of a program back to the values of its runbook, without positions. With `values`, each expression
 * that can be evaluated is replaced by its result.
 */
export function asWritten(part: unknown, values?: Values): Json {
  if (Array.isArray(part)) return part.map((item) => asWritten(item, values))
  if (isExpression(part))
    return values ? orElse(() => evaluate(part, values), sourceOf(part)) : sourceOf(part)
  if (isTemplate(part)) return values ? orElse(() => render(part, values), textOf(part)) : textOf(part)
  if (!isRecord(part)) return typeof part === 'string' || typeof part === 'number' ? part : part === true
  const { at: _at, key: _key, ...ofStep } = part
  const isStep = typeof part['key'] === 'string' && typeof part['onFailure'] === 'string'
  return mapValues(isStep ? ofStep : part, (field) => asWritten(field, values))
}

const sourceOf = ({ source }: Expression): string => `\${{ ${source.trim()} }}`

function textOf(template: Template): Json {
  switch (template.kind) {
    case 'literal':
      return template.value
    case 'expression':
      return sourceOf(template.expression)
    case 'text':
    case 'file':
      return partsText(template.parts)
    case 'list':
      return template.items.map(textOf)
    case 'map':
      return mapValues(template.entries, textOf)
  }
}

const partsText = (parts: readonly FilePart[]): string => parts.map(partText).join('')

function partText(part: FilePart): string {
  if (typeof part === 'string') return part
  if (!('kind' in part)) return sourceOf(part)
  const tag = (text: string): string => `\${{ ${text} }}`
  const { source } = part.expression
  const head = tag(part.kind === 'for' ? `for ${part.as} in ${source.trim()}` : `if ${source.trim()}`)
  const otherwise =
    part.kind === 'if' && part.else.length > 0 ? `${tag('else')}\n${partsText(part.else)}` : ''
  return `${head}\n${partsText(part.parts)}${otherwise}${tag('end')}\n`
}

const isExpression = (part: unknown): part is Expression =>
  isRecord(part) && typeof part['source'] === 'string' && Array.isArray(part['roots'])

const templateKinds: ReadonlySet<unknown> = new Set(['literal', 'expression', 'text', 'file', 'list', 'map'])

const isTemplate = (part: unknown): part is Template => isRecord(part) && templateKinds.has(part['kind'])
