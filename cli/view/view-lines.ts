import { type Line, type Span, spanText, type Tone } from '../../views/run/lines.ts'
import { visible } from '../../audit/report/visible.ts'
import {
  hanging,
  type LineOptions,
  pieces,
  plainLine,
  type Style,
  styled,
  widthOf,
  wrapped,
} from './terminal.ts'

export const toneStyles: Readonly<Record<Tone, Style>> = {
  good: 'green',
  bad: 'red',
  warn: 'yellow',
  active: 'cyan',
  muted: 'dim',
}

/** Keeps a row's spaces, which may be the only change in a difference. A row that goes on ends with "↩". */
const blockRows = (row: string, columns: number): readonly string[] =>
  pieces(visible(row), Math.max(columns - 1, 10)).map((piece, at, all) =>
    at < all.length - 1 ? `${piece}↩` : piece,
  )

/** Formats the lines of a view for a terminal. */
export const writeLines = (lines: readonly Line[], { columns, colour }: LineOptions): readonly string[] =>
  lines.flatMap(({ kind, spans, tone }) => {
    const written = spans.map(spanText).join('')
    const rows =
      kind === 'block'
        ? written.split('\n').flatMap((row) => blockRows(row, columns))
        : written.trim() === ''
          ? ['']
          : kind === 'item'
            ? hanging(written, columns, '  ', 4)
            : wrapped(written, columns)
    const style = kind === 'title' ? 'bold' : tone && toneStyles[tone]
    return style ? rows.map((row) => styled(row, style, colour)) : rows
  })

/** Formats the lines of a finished run. Code and long words are never broken, so that they can be copied. */
export const writeResult = (lines: readonly Line[], options: LineOptions): readonly string[] =>
  lines.flatMap((line) => {
    if (line.kind === 'block') return writeLines([line], options)
    const [head, indent] = line.kind === 'item' ? ['  - ', '    '] : ['', '']
    const rows: string[] = []
    for (const word of wordsOf(line.spans)) {
      const last = rows.at(-1)
      if (last !== undefined && widthOf(`${last} ${word}`) <= options.columns)
        rows[rows.length - 1] = `${last} ${word}`
      else rows.push(`${last === undefined ? head : indent}${word}`)
    }
    const style = line.kind === 'title' ? 'bold' : line.tone && toneStyles[line.tone]
    return rows.length === 0 ? [''] : rows.map((row) => (style ? styled(row, style, options.colour) : row))
  })

/** Splits text at spaces, except in code. */
function wordsOf(spans: readonly Span[]): readonly string[] {
  const words = ['']
  for (const span of spans) {
    const isCode = typeof span !== 'string' && span.kind === 'code'
    const [first = '', ...others] = isCode ? [visible(span.text)] : spanText(span).split(/\s+/).map(plainLine)
    words.push(`${words.pop() ?? ''}${first}`, ...others)
  }
  return words.filter(Boolean)
}
