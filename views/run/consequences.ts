import { type Consequence, type ConsequenceKind, consequenceKinds } from '../../dsl/program/consequence.ts'
import { countOf } from '../../dsl/util/text.ts'
import { rowsOf, type Tone, withinRows } from './lines.ts'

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
      .map((one, at) => {
        const { text, brief } = one
        const label = labels[kind]?.[at === 0 ? 0 : 1] ?? ''
        const isEssential = at === 0 && essential.has(kind)
        const whole = unbroken(label + (brief || text))
        const short = withinRows(whole, rowsEach)
        return { ...one, isEssential, long: unbroken(label + text), short, isCut: short !== whole }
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
  const ranked = precedence.flatMap((kind) => lines.filter((one) => one.kind === kind))
  // A note's brief is usually a subject. One that is a sentence gets any room that is left.
  for (const line of [
    ...ranked,
    ...lines.filter(({ kind, brief }) => kind === 'note' && brief?.endsWith('.')),
  ]) {
    if (shown.has(line)) continue
    rows += rowsOf(line.short)
    if (rows > briefRows) break
    shown.add(line)
  }
  const others = lines.filter((line) => !shown.has(line) || line.isCut)
  return [
    ...lines.filter((line) => shown.has(line)).map(({ short }) => short),
    ...(others.length === 0 ? [] : [countLine(others)]),
  ]
}

const isRisk = ({ kind }: Consequence): boolean => kind === 'warning' || kind === 'loss'

/** Counts consequences, and names as many of their subjects as fit, the most severe first. */
function countLine(others: readonly Consequence[]): string {
  const risks = others.filter(isRisk).length
  const rest = [...precedence, 'note'].flatMap((kind) =>
    others.filter((one) => one.kind === kind && !isRisk(one)),
  )
  const subjects = [
    ...(risks === 0 ? [] : [countOf(risks, 'WARNING', 'WARNINGS')]),
    ...new Set(rest.map(subjectOf)),
  ]
  const naming = (count: number) =>
    `${others.length} more in the details: ${subjects.slice(0, count).join(', ')}${count < subjects.length ? ', …' : '.'}`
  const fitting = subjects.map((_, at) => naming(at + 1)).findLast((line) => rowsOf(line) <= countRows)
  return fitting ?? withinRows(naming(1), countRows)
}

function subjectOf({ kind, brief, code = '' }: Consequence): string {
  const name = unbroken(code.replaceAll('-', ' '))
  if (kind === 'note') return unbroken(brief ?? '').replace(/\.$/, '') || name || 'notes'
  if (kind === 'effect') return name || 'side effects'
  if (kind === 'undo') return 'whether it can be undone'
  return kind === 'confirmation' ? 'what you confirm' : `the ${kind}`
}

/** Returns the tone of each line of both forms that must stand out. */
export const tonesOfLines = (all: readonly Consequence[]): ReadonlyMap<string, Tone> =>
  new Map(
    inOrder(all)
      .filter((one) => isRisk(one) && !one.none)
      .flatMap(({ kind, long, short }) =>
        [long, short].map((line) => [line, kind === 'loss' ? 'bad' : 'warn'] as const),
      ),
  )
