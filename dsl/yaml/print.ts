import { oneLine } from '../util/text.ts'
import type { Problem } from './problem.ts'

/**
 * Formats problems like compiler diagnostics: position and code, message, source line with carets, and hint. `texts`
 * holds the contents of each file. The source line is omitted for files missing from `texts`.
 */
export function printProblems(problems: readonly Problem[], texts: ReadonlyMap<string, string>): string {
  return problems.map((problem) => printProblem(problem, texts.get(problem.file))).join('\n\n')
}

/** Formats a problem as one line, for a list. */
export const problemLine = ({ file, from, message, hint }: Problem): string =>
  oneLine(`${file}:${from.line}: ${message} ${hint ?? ''}`, 400)

/** Formats problems as machine-readable JSON. Lines and columns start at 1. */
export function problemsJson(problems: readonly Problem[], warnings: readonly Problem[] = []): string {
  return JSON.stringify({ problems, ...(warnings.length > 0 && { warnings }) }, null, 2)
}

function printProblem({ file, from, to, code, message, hint }: Problem, text: string | undefined): string {
  const line = text?.split(/\r?\n/, from.line)[from.line - 1]
  const end = to.line === from.line ? to.column : (line?.length ?? from.column) + 1
  return [
    `${file}:${from.line}:${from.column} ${code}`,
    `  ${message}`,
    ...(line === undefined ? [] : excerpt(line, from.line, from.column, end)),
    ...(hint === undefined ? [] : [`  ${hint}`]),
  ].join('\n')
}

const maxWidth = 100

/** Returns the source line with carets below it. Trims long lines around the error, and keeps tabs so carets align. */
function excerpt(line: string, number: number, from: number, end: number): readonly string[] {
  const skipped = from > maxWidth - 20 ? from - 40 : 0
  const start = skipped === 0 ? '' : '…'
  const shown = line.slice(skipped, skipped + maxWidth)
  const before = shown.slice(0, from - 1 - skipped).replace(/[^\t]/g, ' ')
  const room = Math.max(1, shown.length - (from - 1 - skipped))
  const carets = '^'.repeat(Math.min(Math.max(1, end - from), room))
  const gutter = `${number}`.padStart(5)
  const rest = line.length > skipped + maxWidth ? '…' : ''
  return [`${gutter} | ${start}${shown}${rest}`, `      | ${' '.repeat(start.length)}${before}${carets}`]
}
