import { type Line, spanText, type Tone } from '../../views/run/lines.ts'
import { visible } from '../../audit/report/visible.ts'
import { hanging, type LineOptions, pieces, type Style, styled, wrapped } from './terminal.ts'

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
