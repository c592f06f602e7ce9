import { fitted, padded, plainLine, type Terminal, widthOf } from './terminal.ts'

/** Returns the width for a table. In a pipe or a file it is unlimited. */
export const roomIn = ({ live, size }: Terminal): number => (live ? size().columns : Infinity)

/** Returns a table. Its columns are as wide as their content, and lines above `columns` characters are cut. */
export function table(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  columns: number,
): string {
  const all = [head, ...rows.map((row) => row.map(plainLine))]
  const widths = head.map((_, column) => Math.max(...all.map((row) => widthOf(row[column] ?? ''))))
  return all
    .map((row) =>
      row
        .map((cell, column) => padded(cell, widths[column] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .map((line) => fitted(line, Math.max(columns, 40)))
    .join('\n')
}
