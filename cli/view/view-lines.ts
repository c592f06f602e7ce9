import { type Line, spanText, type Tone } from '../../views/run/lines.ts'
import { hanging, type LineOptions, type Style, styled, wrapped } from './terminal.ts'

export const toneStyles: Readonly<Record<Tone, Style>> = {
  good: 'green',
  bad: 'red',
  warn: 'yellow',
  active: 'cyan',
  muted: 'dim',
}

/** Formats the lines of a view for a terminal. */
export const writeLines = (lines: readonly Line[], { columns, colour }: LineOptions): readonly string[] =>
  lines.flatMap(({ kind, spans, tone }) => {
    const written = spans.map(spanText).join('')
    const rows =
      written.trim() === ''
        ? ['']
        : kind === 'item'
          ? hanging(written, columns, '  ', 4)
          : (kind === 'block' ? written.split('\n') : [written]).flatMap((row) => wrapped(row, columns))
    const style = kind === 'title' ? 'bold' : tone && toneStyles[tone]
    return style ? rows.map((row) => styled(row, style, colour)) : rows
  })
