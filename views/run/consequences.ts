import { type Consequence, type ConsequenceKind, consequenceKinds } from '../../dsl/program/consequence.ts'
import { countOf } from '../../dsl/util/text.ts'
import { rowsOf, withinRows } from './lines.ts'

/** Builds the short and the long form of a question from the same consequences. */

/** The rows of a phone screen that the short form can use. */
export const briefRows = 12

/** The most rows for one consequence in the short form. */
const rowsEach = 3
/** The most rows for the line that counts the others. */
const countRows = 2

const labels: Readonly<Partial<Record<ConsequenceKind, readonly [first: string, later: string]>>> = {
  change: ['Proposed: ', 'Also: '],
  warning: ['WARNING: ', 'WARNING: '],
  loss: ['Data loss: ', 'Data loss: '],
}

/** The short form always has the first consequence of these kinds, because the others make no sense without it. */
const essential: ReadonlySet<ConsequenceKind> = new Set(['problem', 'change', 'loss'])

/** The order in which the other consequences get room. Further changes give way to every risk. */
const precedence: readonly ConsequenceKind[] = [
  'warning',
  'loss',
  'confirmation',
  'change',
  'effect',
  'undo',
  'problem',
]

/** A line break in an interpolated value could otherwise start a line that looks like another consequence. */
const unbroken = (text: string): string =>
  text
    .trim()
    .split(/\s*[\n\r\u2028\u2029]\s*/)
    .join(' ')

function inOrder(all: readonly Consequence[]) {
  return consequenceKinds.flatMap((kind) =>
    all
      .filter((one) => one.kind === kind)
      .map(({ text, brief }, at) => {
        const label = labels[kind]?.[at === 0 ? 0 : 1] ?? ''
        const isEssential = at === 0 && essential.has(kind)
        const whole = unbroken(label + (brief || text))
        const short = withinRows(whole, rowsEach)
        return { kind, isEssential, long: unbroken(label + text), short, isCut: short !== whole }
      }),
  )
}

export const longForm = (all: readonly Consequence[]): readonly string[] =>
  inOrder(all).map(({ long }) => long)

/** Returns the most severe consequences that fit in `briefRows`, and a line that counts those left out or cut. */
export function shortForm(all: readonly Consequence[]): readonly string[] {
  const lines = inOrder(all)
  const shown = new Set(lines.filter(({ isEssential }) => isEssential))
  let rows = [...shown].reduce((sum, { short }) => sum + rowsOf(short), countRows)
  for (const line of precedence.flatMap((kind) => lines.filter((one) => one.kind === kind))) {
    if (shown.has(line)) continue
    rows += rowsOf(line.short)
    if (rows > briefRows) break
    shown.add(line)
  }
  const others = lines.filter((line) => !shown.has(line) || line.isCut)
  const warnings = others.filter(({ kind }) => kind === 'warning' || kind === 'loss').length
  const including = warnings === 0 ? '' : `, including ${countOf(warnings, 'WARNING', 'WARNINGS')}`
  return [
    ...lines.filter((line) => shown.has(line)).map(({ short }) => short),
    ...(others.length === 0 ? [] : [`${others.length} more in the details${including}.`]),
  ]
}
