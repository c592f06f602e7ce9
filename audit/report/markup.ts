// A template library would be a dependency in the one place where a mistake is a security hole, and this is forty lines.
import { visible } from './visible.ts'

/** HTML written by this program. Everything else in a page is text. */
export interface Markup {
  readonly [written]: string
}

const written = Symbol('markup')

export type Content = Markup | string | number | false | undefined | readonly Content[]

/**
 * Builds HTML. Values that are filled in become text, unless `html` made them. Put attributes in double quotes, and never
 * fill in a name, a tag, a style or a script.
 */
export function html(parts: TemplateStringsArray, ...values: readonly Content[]): Markup {
  let text = parts[0] ?? ''
  for (const [at, value] of values.entries()) text += render(value) + (parts[at + 1] ?? '')
  return { [written]: text }
}

export const markupText = (markup: Markup): string => markup[written]

function render(value: Content): string {
  if (value === undefined || value === false) return ''
  if (typeof value === 'string') return escaped(value)
  // Somebody may have changed the record, so a value can have any type.
  if (typeof value !== 'object' || value === null) return escaped(String(value))
  if (written in value) return value[written]
  return value.map(render).join('')
}

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
  '`': '&#96;',
}

const escaped = (text: string): string => visible(text).replace(/[&<>"'`]/g, (found) => entities[found] ?? '')
