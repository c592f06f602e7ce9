import { fitted, type LineOptions, plainLine, type Style, styled, widthOf } from './terminal.ts'

export interface StepRow {
  readonly depth: number
  readonly mark: readonly [mark: string, style: Style]
  readonly summary: string
  readonly isDim: boolean
  /** Text on the right, such as the status and the duration. */
  readonly notes: string
}

export interface StepColumns {
  /** The column at which notes are aligned. A long summary pushes the notes further right. */
  readonly notesAt: number
  /** Minimum widths of the summary and the notes. */
  readonly leastSummary: number
  readonly leastNotes: number
}

/** Formats a step as a line with its symbol, summary and notes. */
export function stepRow(
  { depth, mark: [mark, style], summary, isDim, notes }: StepRow,
  { notesAt, leastSummary, leastNotes }: StepColumns,
  { columns, colour }: LineOptions,
): string {
  const indent = indentOf(depth)
  const room = columns - indent.length - 2
  const right = fitted(notes, Math.max(leastNotes, room - leastSummary))
  const left = fitted(plainLine(summary), right === '' ? room : room - widthOf(right) - 2)
  const head = `${indent}${styled(mark, style, colour)} ${isDim ? styled(left, 'dim', colour) : left}`
  if (right === '') return head
  const gap = Math.min(notesAt - indent.length - widthOf(left), room - widthOf(left) - widthOf(right))
  return `${head}${' '.repeat(Math.max(2, gap))}${styled(right, 'dim', colour)}`
}

/** Returns a step's indentation, which is capped at six levels. */
export const indentOf = (depth: number): string => '  '.repeat(1 + Math.min(depth, 5))
