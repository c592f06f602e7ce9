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

/** A command of Quorate in backticks, or JSON. */
const toCopy = /(`quorate [^`\n]+`|(?:"[^"\s<>]{1,40}": ?)?\{"[^\n<>]{0,500}\})/

/** Escapes a message. What a reader would copy becomes code, because the Temporal UI curls quotation marks elsewhere. */
export const escapedMessage = (text: string, longest: number): string =>
  cut(text, longest)
    .split(toCopy)
    .map((part, at) =>
      at % 2 === 1
        ? codeSpan(part.replace(/^`|`$/g, ''), longest)
        : `${part.startsWith(' ') ? ' ' : ''}${escaped(part, longest)}${/\S $/.test(part) ? ' ' : ''}`,
    )
    .join('')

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
