import type { Template } from '../program/program.ts'
import { isJsonList, type Json } from '../util/json.ts'

/** Converts a template to the source of an equivalent expression. */
export function sourceOfTemplate(template: Template): string {
  switch (template.kind) {
    case 'literal':
      return literal(template.value)
    case 'expression':
      return template.expression.source
    case 'text':
      return template.parts
        .map((part) => (typeof part === 'string' ? literal(part) : `string(${part.source})`))
        .join(' + ')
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
