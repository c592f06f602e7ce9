import { fitted, padded, plainLine, type Terminal, widthOf } from './terminal.ts'
import type { Invocation } from '../command.ts'

/** Returns the width available to a table. It is unlimited when output goes to a pipe or file. */
export const availableWidth = ({ live, size }: Terminal): number => (live ? size().columns : Infinity)

/** Formats a table. Columns are as wide as their content, and lines longer than `columns` are truncated. */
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

interface Listing {
  readonly json: unknown
  readonly head: readonly string[]
  readonly rows: readonly (readonly string[])[]
  /** The message for an empty list. */
  readonly none: string
}

/** Prints a list as a table, or as JSON with `--json`. */
export function printList(
  { flags, terminal }: Invocation,
  { json, head, rows, none }: Listing,
  columns = availableWidth(terminal),
): void {
  if (flags.on('json')) terminal.out(JSON.stringify(json, null, 2))
  else terminal.out(rows.length === 0 ? none : table(head, rows, columns))
}
