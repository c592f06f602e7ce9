import type { OutputView } from '../../views/run/outputs.ts'
import { hanging, plainLine, alignedLine } from './terminal.ts'

/** Formats a run's outputs, labelled with their JSON names. Values are not truncated, so that users can copy paths. */
export function outputLines(views: readonly OutputView[], columns: number): readonly string[] {
  const width = Math.max(0, ...views.map(({ name }) => name.length))
  return views.flatMap(({ name, kind, lines }) => {
    if (kind === 'value' || lines.length === 0)
      return [`  ${name.padEnd(width)}  ${plainLine(lines[0] ?? 'none')}`]
    const rows = lines.map(alignedLine)
    const isWhole = (row: string) =>
      kind !== 'list' || row.length <= columns - 4 || row.startsWith('quorate ')
    return [
      `  ${name}`,
      ...rows
        .flatMap((row) => (isWhole(row) ? row : hanging(row, columns - 4, '', 2)))
        .map((row) => `    ${row}`),
    ]
  })
}
