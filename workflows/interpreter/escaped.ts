/** Escapes a text for Markdown, on one line. It cannot create markup, links, images or HTML. The Temporal UI would show
 * the backslash before `/` and `@`. */
export function escaped(text: string, longest = shortText): string {
  const plain = cut(text, longest)
    .replace(/[&<>]/g, (character) => entities[character] ?? '')
    .replace(/[\\`*_{}[\]|~]/g, '\\$&')
  return plain.replace(/:\/\//g, '\\://').replace(/www\./gi, (match) => `${match.slice(0, 3)}\\.`)
}

/** The Temporal UI turns `--` into a dash, except in code. */
export const withFlagsAsCode = (markdown: string): string =>
  markdown.replace(/\\.|`[^`\n]*`|(?<=\s)(--[a-z][a-z-]*)(?=[\s=.,)]|$)/g, (text, flag?: string) =>
    flag ? `\`${flag}\`` : text,
  )

/** A text as code, on one line. The Temporal UI changes no quotation mark in it. */
export function codeSpan(text: string, longest = shortText): string {
  const line = cut(text, longest)
  const fence = '`'.repeat(
    (line.match(/`+/g) ?? []).reduce((most, { length }) => Math.max(most, length), 0) + 1,
  )
  return fence === '`' ? `\`${line}\`` : `${fence} ${line} ${fence}`
}

function cut(text: string, longest: number): string {
  const line = text.replace(/[\s\p{C}]+/gu, ' ').trim()
  return line.length <= longest ? line : `${line.slice(0, longest - 1)}…`
}

const shortText = 160

const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }
