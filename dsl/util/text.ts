import { isRecord } from './json.ts'

/** Truncates a string to `longest` characters, including a trailing `…`. */
export const shortened = (text: string, longest: number): string =>
  text.length <= longest ? text : `${text.slice(0, longest - 1)}…`

/** Collapses a string to a single line of at most `longest` characters. */
export const oneLine = (text: string, longest: number): string =>
  shortened(text.replace(/\s+/g, ' ').trim(), longest)

export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)
export const uncapitalized = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1)

/** Formats a count with its noun: `1 item`, `2 items`. */
export const countOf = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`

/** Formats a Unix time in milliseconds as `2026-03-01T14:05:30Z`. */
export const isoTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

/** Returns an error's code, such as `ENOENT`, or "" if it has none. */
export function errorCodeOf(error: unknown): string {
  return isRecord(error) && typeof error.code === 'string' ? error.code : ''
}

/** Formats a comment as a suffix (`: too late`). Returns "" for an empty comment. */
export const afterColon = (comment: string): string => (comment === '' ? '' : `: ${comment}`)

/**
 * Returns a hint for a TLS error caused by an unknown CA, or "" for other errors.
 * See https://nodejs.org/api/tls.html#x509-certificate-error-codes.
 */
export const authorityHint = (code: string): string =>
  /^(UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|(DEPTH_ZERO_)?SELF_SIGNED)/.test(code)
    ? '; to trust a private CA, set NODE_EXTRA_CA_CERTS'
    : ''

/** Formats rows as a table, with two spaces between columns. */
export function alignedLines(rows: readonly (readonly string[])[]): string[] {
  const widths =
    rows[0]?.map((_, at) => rows.reduce((most, row) => Math.max(most, row[at]?.length ?? 0), 0)) ?? []
  return rows.map((row) =>
    row
      .map((cell, at) => cell.padEnd(widths[at] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

/** Omits the lines whose condition is false, as in `present([isLate && 'Too late.'])`. */
export const present = (lines: readonly (string | false | undefined)[]): readonly string[] =>
  lines.filter((line) => typeof line === 'string')

/** Returns up to `most` lines. If there are more, `more` formats a last line from their count. */
export const firstLines = (lines: readonly string[], most: number, more: (count: number) => string) =>
  lines.length <= most ? lines : [...lines.slice(0, most), more(lines.length - most)]

/** Like `present`, but also drops empty texts. */
export const filled = (lines: readonly (string | false | undefined)[]): readonly string[] =>
  present(lines).filter(Boolean)

/** Marks text as code in a message, between more backticks than it contains in a row. */
export function asCode(text: string): string {
  const fence = '`'.repeat(1 + Math.max(0, ...[...text.matchAll(/`+/g)].map(([run]) => run.length)))
  return `${fence}${text}${fence}`
}
