import { diffArrays } from 'diff'

/** A line of a diff, marked as removed, added or unchanged. */
export type DifferentLine = readonly [mark: '-' | '+' | ' ', line: string]

/** Diff time is quadratic in this number. Larger changes are shown as a full replacement. */
const maxEditLength = 2000

/** Returns the changed lines, with up to `around` lines of context on each side. */
export function textDifference(before: string, after: string, around = 2): readonly DifferentLine[] {
  const all = allLines(before.split('\n'), after.split('\n'))
  const shown = new Set<number>()
  all.forEach(([mark], at) => {
    if (mark !== ' ') for (let near = at - around; near <= at + around; near++) shown.add(near)
  })
  return all.filter((_, at) => shown.has(at))
}

function allLines(before: string[], after: string[]): readonly DifferentLine[] {
  const parts = diffArrays(before, after, { maxEditLength }) ?? [
    { value: before, removed: true, added: false },
    { value: after, removed: false, added: true },
  ]
  return parts.flatMap(({ value, removed, added }) =>
    value.map((line): DifferentLine => [removed ? '-' : added ? '+' : ' ', line]),
  )
}
