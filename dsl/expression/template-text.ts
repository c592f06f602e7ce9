import type { Range } from '../yaml/source.ts'

/** A part of a string that can contain `${{ … }}`. Ranges are offsets into the whole string. */
export type TemplatePart =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'expression'; readonly source: string; readonly range: Range }

export type SplitTemplate =
  | { readonly ok: true; readonly parts: readonly TemplatePart[] }
  | { readonly ok: false; readonly range: Range; readonly message: string }

/**
 * Splits a string into text and expressions. `$${{` escapes a literal `${{`. Strings in an expression can contain `}}`.
 */
export function splitTemplate(text: string): SplitTemplate {
  if (!text.includes('${{')) return { ok: true, parts: [{ kind: 'text', text }] }
  const parts: TemplatePart[] = []
  let plain = ''
  let at = 0
  while (at < text.length) {
    if (text.startsWith('$${{', at)) {
      plain += '${{'
      at += 4
    } else if (text.startsWith('${{', at)) {
      const end = endOfExpression(text, at + 3)
      if (end === undefined)
        return invalid({ start: at, end: text.length }, 'This "${{" has no closing "}}".')
      const part = expressionIn(text, { start: at + 3, end })
      if (part === undefined)
        return invalid({ start: at, end: end + 2 }, 'There is no expression between "${{" and "}}".')
      if (plain !== '') parts.push({ kind: 'text', text: plain })
      plain = ''
      parts.push(part)
      at = end + 2
    } else {
      const next = text.indexOf('$', at + 1)
      const end = next < 0 ? text.length : next
      plain += text.slice(at, end)
      at = end
    }
  }
  if (plain !== '' || parts.length === 0) parts.push({ kind: 'text', text: plain })
  return { ok: true, parts }
}

const invalid = (range: Range, message: string): SplitTemplate => ({ ok: false, range, message })

function endOfExpression(text: string, from: number): number | undefined {
  let quote: string | undefined
  let braces = 0
  for (let at = from; at < text.length; at++) {
    const character = text[at]
    if (quote !== undefined) {
      if (character === '\\') at++
      else if (character === quote) quote = undefined
    } else if (character === '"' || character === "'") quote = character
    else if (character === '{') braces++
    else if (character === '}' && braces > 0) braces--
    else if (character === '}' && text[at + 1] === '}') return at
  }
  return undefined
}

function expressionIn(text: string, { start, end }: Range): TemplatePart | undefined {
  const inner = text.slice(start, end)
  const source = inner.trim()
  if (source === '') return undefined
  const from = start + inner.indexOf(source)
  return { kind: 'expression', source, range: { start: from, end: from + source.length } }
}
