import type { Code } from './codes.ts'
import { lookAlikeIn } from '../util/look-alike.ts'
import type { Problem } from './problem.ts'
import type { Place } from '../program/program.ts'

/** A file's text, indexed by line. */
export interface Source {
  readonly file: string
  readonly text: string
  /** Offset of each line's first character. */
  readonly lineStarts: readonly number[]
}

/** Offsets into the text; `end` is one past the last character. */
export interface Range {
  readonly start: number
  readonly end: number
}

/** Returns the offset of the start of the line that contains `at`. */
export const lineStart = (text: string, at: number): number => text.lastIndexOf('\n', at - 1) + 1

/** Returns the text between the start of the line and a range, such as the indentation of a key. */
export const lineBefore = (text: string, { start }: Range): string =>
  text.slice(lineStart(text, start), start)

/** Returns the offset of the next line break, or the end of the text. */
export function lineEnd(text: string, at: number): number {
  const end = text.indexOf('\n', at)
  return end < 0 ? text.length : end
}

export function sourceOf(file: string, text: string): Source {
  const lineStarts = [0]
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lineStarts.push(at + 1)
  return { file, text, lineStarts }
}

export function placeAt({ lineStarts }: Pick<Source, 'lineStarts'>, offset: number): Place {
  let low = 0
  let high = lineStarts.length - 1
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if ((lineStarts[middle] ?? 0) <= offset) low = middle
    else high = middle - 1
  }
  return { line: low + 1, column: offset - (lineStarts[low] ?? 0) + 1 }
}

/** A problem without its position. */
export interface ProblemDetails {
  readonly code: Code
  readonly message: string
  readonly hint?: string | undefined
}

/** An invalid value, identified by its path in a file. */
export interface Mistake extends Omit<ProblemDetails, 'code'> {
  readonly path: readonly (string | number)[]
}

export function problemAt(source: Source, range: Range, { code, message, hint }: ProblemDetails): Problem {
  const hints = [lookAlikeAt(source, range, code), hint].filter((one) => one !== undefined)
  return {
    code,
    file: source.file,
    from: placeAt(source, range.start),
    to: placeAt(source, Math.max(range.end, range.start + 1)),
    message,
    ...(hints.length === 0 ? {} : { hint: hints.join(' ') }),
  }
}

/** Points out a typographic character that may have caused the problem. For a syntax error, searches the whole line. */
function lookAlikeAt(source: Source, range: Range, code: Code): string | undefined {
  const { text, lineStarts } = source
  const { line } = placeAt(source, range.start)
  const lineStart = lineStarts[line - 1] ?? 0
  const lineEnd = lineStarts[line] ?? text.length
  const [start, end] =
    code === 'YAML_SYNTAX' ? [lineStart, lineEnd] : [range.start, Math.min(range.end, lineEnd)]
  const found = lookAlikeIn(text.slice(start, end))
  return found && `Column ${start + found.at - lineStart + 1} ${found.advice}.`
}

/** Sorts problems by position, then by code, and removes duplicates. */
export function sortProblems(problems: readonly Problem[]): readonly Problem[] {
  const unique = new Map(
    problems.map((problem) => {
      const { code, file, from, message } = problem
      return [JSON.stringify([file, from.line, from.column, code, message]), problem]
    }),
  )
  return [...unique.values()].toSorted(
    (a, b) =>
      compare(a.file, b.file) ||
      a.from.line - b.from.line ||
      a.from.column - b.from.column ||
      compare(a.code, b.code),
  )
}

function compare(a: string, b: string): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}
