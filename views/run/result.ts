import { countOf, shortened } from '../../dsl/util/text.ts'
import { inspectionLines } from '../inspection.ts'
import { type Recovery, recoveryFacts, wordingText } from '../recovery.ts'
import { code, item, type Line, linesOf, strong, text, toned, withCode } from './lines.ts'
import { labelOf, type OutputView, outputViews } from './outputs.ts'

/** Divides a run's result into what every medium shows, and the details. */

type Outputs = Readonly<Record<string, unknown>>

/** Returns the sentence on what is now true, or "" if the runbook declares none. */
export const resultSummary = ({ summary }: Outputs = {}): string =>
  typeof summary === 'string' ? summary.trim() : ''

/** Outputs that say that something is wrong or unknown are never left to the details. */
const alarming: ReadonlySet<string> = new Set(['problems', 'warnings', 'unknown', 'notKnown'])

export function resultView(outputs: Outputs = {}, recovery?: Recovery) {
  const [inspection, summary] = [inspectionLines(outputs), resultSummary(outputs)]
  const { warning, todo, highlights } = outputs
  const isFrame = ({ name }: OutputView) =>
    (['warning', 'summary'].includes(name) && typeof outputs[name] === 'string') ||
    (['todo', 'highlights'].includes(name) && Array.isArray(outputs[name]))
  const isHighlighted = (name: string) => Array.isArray(highlights) && highlights.includes(name)
  const isShown = ({ name, lines }: OutputView) =>
    !inspection && (summary === '' || (lines.length > 0 && (alarming.has(name) || isHighlighted(name))))
  const views = outputViews(outputs, recovery).filter((view) => !isFrame(view))
  const tasks = outputViews({ todo: Array.isArray(todo) ? todo : [] }).flatMap(({ lines }) => lines)
  return {
    lead: linesOf(
      typeof warning === 'string' && warning !== '' && toned('warn', 'WARNING: ', ...withCode(warning)),
      inspection ?? (summary === '' ? [] : summary.split('\n').map((line) => text(...withCode(line)))),
      recovery && factLines(recovery, true),
    ),
    shown: views.filter(isShown),
    /** Empty if nothing is left to do. */
    todo: [...new Set(tasks)].filter((task) => task.trim() !== ''),
    hidden: views.filter((view) => !isShown(view)),
    hiddenFacts: recovery ? factLines(recovery, false) : [],
  }
}

const mainFacts: ReadonlySet<string> = new Set(['Write outage', 'Lost'])

const factLines = (recovery: Recovery, isMain: boolean): readonly Line[] =>
  recoveryFacts(recovery)
    .filter(([name]) => mainFacts.has(name) === isMain)
    .map(([name, wording]) => text(strong(name), `: ${wordingText(wording)}`))

export const todoLines = (todo: readonly string[]): readonly Line[] =>
  todo.length === 0 ? [] : [text(strong('Left to do:')), ...todo.map((task) => item(...withCode(task)))]

/** Returns the warning, the summary, the highlighted outputs and what is left to do. */
export function resultLines(outputs?: Outputs, recovery?: Recovery): readonly Line[] {
  const { lead, shown, todo } = resultView(outputs, recovery)
  return [...lead, ...linesOfOutputs(shown, mostShown), ...todoLines(todo)]
}

/** Returns the rest of a result, without the empty outputs. */
export function detailLines(outputs?: Outputs, recovery?: Recovery): readonly Line[] {
  const { hidden, hiddenFacts } = resultView(outputs, recovery)
  return [...hiddenFacts, ...linesOfOutputs(hidden, mostHidden)]
}

const [mostShown, mostHidden, mostItems, longest] = [20, 50, 12, 600]

function linesOfOutputs(views: readonly OutputView[], mostOutputs: number): readonly Line[] {
  const all = views.filter(({ lines }) => lines.length > 0)
  return [
    ...all.slice(0, mostOutputs).flatMap(linesOfOutput),
    ...(all.length > mostOutputs ? [item(`… ${countOf(all.length - mostOutputs, 'more output')}`)] : []),
  ]
}

function linesOfOutput({ name, kind, lines }: OutputView): readonly Line[] {
  const label = strong(labelOf(name))
  const more = lines.length - mostItems
  const some = [
    ...lines.slice(0, mostItems).map((line) => shortened(line, longest)),
    ...(more > 0 ? [`… ${more} more`] : []),
  ]
  if (kind === 'value' || kind === 'command')
    return some.map((line) => item(label, ': ', kind === 'value' ? line : code(line)))
  const body: readonly Line[] =
    kind === 'table' ? [{ kind: 'block', spans: [some.join('\n')] }] : some.map((line) => item(line))
  return [{ kind: 'text', spans: [label] }, ...body]
}
