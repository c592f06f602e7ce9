interface DiffOptions<Expected, Actual> {
  readonly matches: (expected: Expected, actual: Actual) => boolean
  readonly expectedText: (expected: Expected) => string
  readonly actualText: (actual: Actual) => string
}

/** The difference between two lists: `-` is missing, `+` is unexpected. Empty if there is none. */
export function diff<Expected, Actual>(
  expected: readonly Expected[],
  actual: readonly Actual[],
  { matches, expectedText, actualText }: DiffOptions<Expected, Actual>,
): readonly string[] {
  const common = commonLengths(expected, actual, matches)
  const lines: string[] = []
  let [row, column] = [0, 0]
  while (row < expected.length || column < actual.length) {
    const [wanted, found] = [expected[row], actual[column]]
    if (wanted !== undefined && found !== undefined && matches(wanted, found)) {
      lines.push(`  ${actualText(found)}`)
      row++
      column++
    } else if (
      wanted !== undefined &&
      (found === undefined || at(common, row + 1, column) >= at(common, row, column + 1))
    ) {
      lines.push(`- ${expectedText(wanted)}`)
      row++
    } else if (found !== undefined) {
      lines.push(`+ ${actualText(found)}`)
      column++
    }
  }
  return lines.every(isEqual) ? [] : shortened(lines)
}

/** The length of the longest common subsequence from each pair of positions on. */
function commonLengths<Expected, Actual>(
  expected: readonly Expected[],
  actual: readonly Actual[],
  matches: (expected: Expected, actual: Actual) => boolean,
): readonly number[][] {
  const table = Array.from({ length: expected.length + 1 }, () => Array<number>(actual.length + 1).fill(0))
  for (const [row, wanted] of [...expected.entries()].toReversed()) {
    for (const [column, found] of [...actual.entries()].toReversed()) {
      const both = matches(wanted, found) ? at(table, row + 1, column + 1) + 1 : 0
      const cells = table[row]
      if (cells) cells[column] = Math.max(both, at(table, row + 1, column), at(table, row, column + 1))
    }
  }
  return table
}

const at = (table: readonly (readonly number[])[], row: number, column: number): number =>
  table[row]?.[column] ?? 0

const CONTEXT_LINES = 3

const isEqual = (line: string): boolean => line.startsWith(' ')

/** Leaves out equal lines that are far from a difference. */
function shortened(lines: readonly string[]): readonly string[] {
  const near = lines.map(
    (_, index) => !lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).every(isEqual),
  )
  return lines.flatMap((line, index) => {
    if (near[index] === true) return [line]
    return index === 0 || near[index - 1] === true ? ['  …'] : []
  })
}
