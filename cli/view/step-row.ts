import { fitted, plainLine, type Style, styled, widthOf } from './terminal.ts'
import type { LineOptions } from './view-options.ts'

export interface StepRow {
  readonly depth: number
  readonly mark: readonly [mark: string, style: Style]
  readonly summary: string
  readonly isDim: boolean
  /** Text at the right: the status, the duration. */
  readonly notes: string
}

export interface StepColumns {
  /** The column where the notes begin if the summary is short enough, so that they stand below each other. */
  readonly notesAt: number
  /** Columns that the summary and the notes get at least. */
  readonly leastSummary: number
  readonly leastNotes: number
}

/** Returns a step as a line with its mark, its summary and its notes. */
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

/** Returns the spaces before a step. Steps below the sixth level are not indented further. */
export const indentOf = (depth: number): string => '  '.repeat(1 + Math.min(depth, 5))
