import { oneLine } from '../../dsl/util/text.ts'

/**
 * Escapes text as a single line of Markdown that cannot produce markup, links, images or HTML. `/` and `@` are not
 * escaped because the Temporal UI would display the backslash.
 */
export function escaped(text: string, longest = shortText): string {
  const plain = cut(text, longest)
    .replace(/[&<>]/g, (character) => entities[character] ?? '')
    .replace(/[\\`*_{}[\]|~]/g, '\\$&')
  return plain.replace(/:\/\//g, '\\://').replace(/www\./gi, (match) => `${match.slice(0, 3)}\\.`)
}

/** Formats flags as code, because the Temporal UI turns `--` into a dash everywhere else. */
export const withFlagsAsCode = (markdown: string): string =>
  markdown.replace(/\\.|`[^`\n]*`|(?<=\s)(--[a-z][a-z-]*)(?=[\s=.,)]|$)/g, (text, flag?: string) =>
    flag ? `\`${flag}\`` : text,
  )

/** Formats text as a single-line code span, in which the Temporal UI leaves quotation marks unchanged. */
export function codeSpan(text: string, longest = shortText): string {
  const line = cut(text, longest)
  const fence = '`'.repeat(
    (line.match(/`+/g) ?? []).reduce((most, { length }) => Math.max(most, length), 0) + 1,
  )
  return fence === '`' ? `\`${line}\`` : `${fence} ${line} ${fence}`
}

const cut = (text: string, longest: number): string => oneLine(text.replace(/\p{C}/gu, ' '), longest)

const shortText = 160

const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }
