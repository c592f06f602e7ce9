import { listed } from '../../dsl/util/near.ts'
import type { StepView } from '../../workflows/contract/ports.ts'

/** Reduces a run's steps to its phases and changes. */

interface Branch {
  readonly step: StepView
  readonly inner: Branch[]
}

function treeOf(steps: readonly StepView[]): readonly Branch[] {
  const [top, open]: [Branch[], Branch[]] = [[], []]
  for (const step of steps) {
    while ((open.at(-1)?.step.depth ?? -1) >= step.depth) open.pop()
    const branch = { step, inner: [] }
    ;(open.at(-1)?.inner ?? top).push(branch)
    open.push(branch)
  }
  return top
}

const troubled: ReadonlySet<string> = new Set(['failed', 'waiting', 'asking', 'skipped', 'rescued'])

const isTroubled = ({ status }: StepView): boolean => troubled.has(status)

/** Text that names `label` as a whole word, so that `h1` is not found in `h10`. */
const names = (text: string, label: string): boolean =>
  ` ${text} `.replace(/[:,.]? /g, '  ').includes(` ${label.replace(/[:,.]? /g, '  ')} `)

/**
 * Returns the headings at depth 0, each followed by its changes and questions. Checks appear only while they run or if
 * they went wrong, and a conditional step only once it starts. A step in a loop is labelled with its item, unless it names that already. A step without a role,
 * such as a fleet's cluster or a step of an earlier release, counts as a change.
 */
export function outlineOf(steps: readonly StepView[], looksAhead = true): readonly StepView[] {
  const lines: StepView[] = []
  function visit({ step, inner }: Branch, items: readonly string[], heading?: StepView): readonly Row[] {
    const { role, status, summary } = step
    if (status === 'notNeeded' || (status === 'pending' && step.isConditional && !step.note)) return []
    // An item without a name is labelled with its position, which adds nothing to a step that has a subject.
    const label = items.filter(
      (item) => !names(summary, item) && !(/^\d+$/.test(item) && summary.includes(': ')),
    )
    const own = label.length === 0 ? step : { ...step, summary: `${label.join(', ')}: ${summary}` }
    // Inside a loop, headings would repeat for every item.
    const isHeading = role === 'phase' || (role === 'group' && items.length === 0)
    const below = inner.flatMap((one) =>
      visit(one, role === 'item' ? [...items, summary] : items, isHeading ? own : heading),
    )
    if (role === undefined) return [{ step: own, heading }, ...below]
    // A group takes on the trouble of its steps, which then say more about it.
    const isCause = isTroubled(step) && (status === 'rescued' || !below.some((one) => isTroubled(one.step)))
    const isAtWork = role === 'check' && status === 'running'
    if (isCause && status === 'rescued') return [...below, { step: own, heading }]
    return isCause || isAtWork ? [{ step: own, heading }, ...below] : below
  }
  let above: StepView | undefined
  const rows = treeOf(steps)
    .flatMap((branch) => visit(branch, []))
    .filter(({ step }) => looksAhead || step.status !== 'pending' || step.note)
  // A long loop shows different items at each moment, so its lines would be merged differently each time.
  for (const { step, heading } of steps.some(({ folded }) => folded) ? rows : merged(rows)) {
    if (heading && heading !== above) lines.push({ ...heading, role: 'phase', depth: 0 })
    above = heading
    lines.push({ ...step, depth: heading ? 1 : 0 })
  }
  return lines
}

interface Row {
  readonly step: StepView
  readonly heading: StepView | undefined
}

/** Merges the same change on several subjects into one line, such as `h1, h2: stop etcd`, if they overlap in time. */
function merged(rows: readonly Row[]): readonly Row[] {
  const groups: { row: Row; subjects: Set<string>; title: string }[] = []
  const latest = new Map<string, (typeof groups)[number]>()
  for (const row of rows) {
    const { role, status, summary, note, startedMs, endedMs = Infinity } = row.step
    const [, subject = '', title = ''] = /^([^\s:]+): (.+)$/.exec(summary) ?? []
    const isPlain = !role && !note && title !== '' && (status === 'done' || status === 'running')
    const key = `${row.heading?.step} ${title}`
    const group = isPlain ? latest.get(key) : undefined
    const { startedMs: fromMs = Infinity, endedMs: untilMs = Infinity } = group?.row.step ?? {}
    if (
      group &&
      !group.subjects.has(subject) &&
      startedMs !== undefined &&
      startedMs < untilMs &&
      fromMs < endedMs
    ) {
      const { endedMs: _ended, ...first } = group.row.step
      const end = Math.max(untilMs, endedMs)
      const times = { startedMs: Math.min(fromMs, startedMs), ...(end < Infinity && { endedMs: end }) }
      group.row = { ...group.row, step: { ...first, ...times, status: end < Infinity ? 'done' : 'running' } }
      group.subjects.add(subject)
    } else {
      const own = { row, subjects: new Set([subject]), title }
      groups.push(own)
      if (isPlain) latest.set(key, own)
    }
  }
  return groups.map(({ row, subjects, title }) =>
    subjects.size === 1
      ? row
      : { ...row, step: { ...row.step, summary: `${listed([...subjects], 5)}: ${title}` } },
  )
}
