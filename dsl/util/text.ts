import { isRecord } from './json.ts'

/** Cuts a text at `longest` characters; `…` is the last of them then. */
export const shortened = (text: string, longest: number): string =>
  text.length <= longest ? text : `${text.slice(0, longest - 1)}…`

/** Puts a text on one line of at most `longest` characters. */
export const oneLine = (text: string, longest: number): string =>
  shortened(text.replace(/\s+/g, ' ').trim(), longest)

/** The text with a small first letter, to continue a sentence. */
export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)
export const uncapitalized = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1)

/** `2026-03-01T14:05:30Z`, from milliseconds since 1970. */
export const isoTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

/** The code of an error, such as `ENOENT`, or "". */
export function errorCodeOf(error: unknown): string {
  return isRecord(error) && typeof error.code === 'string' ? error.code : ''
}

/** `: too late`, or nothing without a comment. */
export const afterColon = (comment: string): string => (comment === '' ? '' : `: ${comment}`)

/** The way out of an error of TLS about an unknown authority, or "". See https://nodejs.org/api/tls.html#x509-certificate-error-codes. */
export const authorityHint = (code: string): string =>
  /^(UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|(DEPTH_ZERO_)?SELF_SIGNED)/.test(code)
    ? '; name a private authority in NODE_EXTRA_CA_CERTS'
    : ''

/** Formats rows as a table. Two spaces separate the columns. */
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
