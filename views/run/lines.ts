/** Plain text for any output medium. Renderers must treat it as data, never as formatting, links or mentions. */

export type Tone = 'good' | 'bad' | 'warn' | 'active' | 'muted'

/** A `title` is bold, an `item` has a bullet, and a `block` uses a fixed-width font to keep its columns aligned. */
export interface Line {
  readonly kind: 'text' | 'title' | 'item' | 'block'
  readonly spans: readonly Span[]
  readonly tone?: Tone
  /** The runbook's original line, with interpolated values escaped, for media that render Markdown. */
  readonly markdown?: string
}

export type Span =
  | string
  | { readonly kind: 'strong'; readonly text: string }
  /** A name or a command, in a fixed-width font. */
  | { readonly kind: 'code'; readonly text: string }
  /** `url` comes from Quorate's own configuration. */
  | { readonly kind: 'link'; readonly text: string; readonly url: string }

export const title = (...spans: readonly Span[]): Line => ({ kind: 'title', spans })
export const text = (...spans: readonly Span[]): Line => ({ kind: 'text', spans })
export const item = (...spans: readonly Span[]): Line => ({ kind: 'item', spans })
export const toned = (tone: Tone, ...spans: readonly Span[]): Line => ({ kind: 'text', spans, tone })
export const strong = (content: string): Span => ({ kind: 'strong', text: content })
export const code = (content: string): Span => ({ kind: 'code', text: content })

/** Turns text between backticks into code. The text is cut only at a pair, as in Markdown. */
export const withCode = (written: string): readonly Span[] =>
  written
    .split(/(?<!`)(`{1,20})(?!`)([^\n]{1,2000}?)(?<!`)\1(?!`)/)
    .flatMap((part, at) => (at % 3 === 1 || part === '' ? [] : at % 3 === 2 ? [code(part)] : [part]))

/** Flattens lines and lists of lines, skipping missing ones. */
export const linesOf = (...parts: readonly (Line | readonly Line[] | undefined | false)[]): readonly Line[] =>
  parts.flatMap((part) => part || [])

export const textLines = (written: string): readonly Line[] =>
  written
    .trimEnd()
    .split('\n')
    .map((line) => text(line))

export const spanText = (span: Span): string => (typeof span === 'string' ? span : span.text)

export const lineText = ({ kind, spans }: Line): string =>
  `${kind === 'item' ? '• ' : ''}${spans.map(spanText).join('')}`

/** The width of a phone screen. */
const columns = 40

/** Counts the rows that the text takes up, by default on a phone screen. */
export function rowsOf(written: string, width = columns): number {
  let [rows, used] = [1, -1]
  for (const { length } of written.split(' ')) {
    if (used >= 0 && used + 1 + length > width) [rows, used] = [rows + 1, -1]
    used += 1 + length
    while (used > width) [rows, used] = [rows + 1, used - width]
  }
  return rows
}

/** Truncates text to `rows` rows on a phone screen, at a sentence boundary if possible, otherwise between words. */
export function withinRows(written: string, rows: number): string {
  const line = written.trim().replace(/\s*\n\s*/g, ' ')
  if (line.length <= rows * columns && rowsOf(line) <= rows) return line
  const start = line.slice(0, rows * columns)
  for (const end of [/(?<=[.!?]) /g, / /g]) {
    const fitting = [...start.matchAll(end)].findLast(
      ({ index }) => rowsOf(`${start.slice(0, index)} …`) <= rows,
    )
    const isSentence = end.source !== ' '
    // A long word, such as a path, is cut rather than left out.
    if (fitting && (isSentence || fitting.index >= start.length - columns))
      return `${start.slice(0, fitting.index)} …`
  }
  let { length } = start
  while (rowsOf(`${start.slice(0, length)}…`) > rows) length--
  return `${start.slice(0, length)}…`
}
