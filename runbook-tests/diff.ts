import { diffArrays } from 'diff'
import { countOf, firstLines } from '../dsl/util/text.ts'

interface DiffOptions<Expected, Actual> {
  readonly matches: (expected: Expected, actual: Actual) => boolean
  readonly expectedText: (expected: Expected) => string
  readonly actualText: (actual: Actual) => string
}

/** Compares two lists: `-` marks a missing item, `+` an unexpected one. Returns no lines if they match. */
export function diff<Expected, Actual>(
  expected: readonly Expected[],
  actual: readonly Actual[],
  { matches, expectedText, actualText }: DiffOptions<Expected, Actual>,
): readonly string[] {
  const wanted = expected.map((value) => ({ value, text: expectedText(value) }))
  const found = actual.map((value) => ({ value, text: actualText(value) }))
  const lines = diffArrays(wanted, found, {
    comparator: (one, other) => matches(one.value, other.value),
  }).flatMap(({ value, removed, added }) =>
    value.map(({ text }) => `${removed ? '-' : added ? '+' : ' '} ${text}`),
  )
  if (lines.every(isEqual)) return []
  return firstLines(shortened(lines), MOST_LINES, (rest) => `  … ${countOf(rest, 'more line')}`)
}

const MOST_LINES = 200

const CONTEXT_LINES = 3

const isEqual = (line: string): boolean => line.startsWith(' ')

/** Omits matching lines that are far from any difference. */
function shortened(lines: readonly string[]): readonly string[] {
  const near = lines.map(
    (_, index) => !lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).every(isEqual),
  )
  return lines.flatMap((line, index) => {
    if (near[index] === true) return [line]
    return index === 0 || near[index - 1] === true ? ['  …'] : []
  })
}
