import type { OutputEntry } from '../../audit/report/run-log.ts'
import type { RunSnapshot } from '../../client/run.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import type { StepView } from '../../workflows/contract/ports.ts'
import { indentOf, type StepColumns, stepRow } from './step-row.ts'
import { fitted, plainLine, styled, styledLine, styledLines, type ViewOptions, widthOf } from './terminal.ts'
import { availabilityView, memberLines } from './view-members.ts'
import { endLines, isVerdictOnly } from './view-end.ts'
import { progressBar, progressText } from './view-progress.ts'
import { waitingLines } from './view-waiting.ts'
import { stepAppearances, stepNotes, reachText } from '../../views/run/run.ts'
import { toneStyles, writeLines, writeResult } from './view-lines.ts'
import { tailLines } from './log-lines.ts'
import { shortId } from './short-id.ts'
import { type RunLayout, runLayout, type StepList } from '../../views/run/layout.ts'
import { lineText } from '../../views/run/lines.ts'

/** Formats a run for display: its state, its steps and, if it is waiting, the commands for making a decision. */
export function renderView(
  run: RunSnapshot,
  options: ViewOptions,
  printed: readonly OutputEntry[] = [],
): readonly string[] {
  const layout = runLayout(run)
  if (isVerdictOnly(run, options)) return belowSteps(run, layout, options).slice(1)
  const head = [...headlineView(run, layout, options), ...headLines(run, layout, options)]
  const tail = belowSteps(run, layout, options)
  const steps = options.verbose ? layout.steps : layout.steps.short
  const room =
    options.rows === undefined ? Infinity : Math.max(3, options.rows - head.length - tail.length - 1)
  // The output gets only the rows that the steps and the question can spare.
  const spare = room - Math.min(steps.all.length + 1, LEAST_STEP_ROWS) - 2
  const output = tailLines(run.id, spare > 0 ? printed.slice(-spare) : [], options)
  return [...head, ...stepLines(run, steps, options, room - output.length), ...output, ...tail]
}

export const headlineView = ({ open }: RunSnapshot, { headline }: RunLayout, options: ViewOptions) =>
  (open ? writeLines : writeResult)(headline, options)

/** Formats the members, the question and the result. Each part begins with an empty line. */
export function belowSteps(run: RunSnapshot, layout: RunLayout, options: ViewOptions): readonly string[] {
  const isCrowded = run.status?.view.waiting !== undefined && (options.rows ?? Infinity) < 2 * ROOMY_ROWS
  const brief = options.brief ?? (isCrowded || (options.rows ?? Infinity) < ROOMY_ROWS)
  return [
    ...memberLines(run, { ...options, brief }),
    ...availabilityView(run, options),
    ...situationView(run, layout, options),
    ...waitingLines(run, options),
    ...silenceLines(layout, options),
    ...endLines(run, layout, options),
  ]
}

const LEAST_STEP_ROWS = 6

/** On a terminal with fewer rows, the members share one line. */
const ROOMY_ROWS = 20

/** Formats a step as a line with its symbol, status, duration and note. */
export function stepLine(step: StepView, progress: string, options: ViewOptions): string {
  const { status, depth, summary } = step
  if (step.role === 'phase' && !options.verbose)
    return styledLine(summary, status === 'pending' ? 'dim' : 'bold', options)
  const { sign, tone } = stepAppearances[status]
  const notes = stepNotes(step, progress, options.now)
    .map((note) => plainLine(note))
    .join('  ')
  const isDim = status === 'pending' || status === 'notNeeded'
  return stepRow(
    { depth: options.verbose ? depth : 0, mark: [sign, toneStyles[tone]], summary, isDim, notes },
    stepColumns,
    options,
  )
}

const stepColumns: StepColumns = { notesAt: 62, leastSummary: 24, leastNotes: 12 }

function headLines(run: RunSnapshot, layout: RunLayout, options: ViewOptions): readonly string[] {
  const { columns, colour, rows = Infinity } = options
  const isBrief = rows < ROOMY_ROWS
  return [
    styled(fitted(run.id, columns), 'bold', colour),
    // A truncated link would not work.
    ...[run.link, ...(isBrief ? [] : [run.consoleLink])].flatMap((link) =>
      link ? styled(link, 'dim', colour) : [],
    ),
    stateLine(run, layout, options),
    ...(isBrief || !run.by ? [] : [styledLine(`Started by ${layout.requester}`, 'dim', options)]),
    ...(isBrief ? [] : reachLines(run, options)),
  ]
}

export function stateLine(
  run: RunSnapshot,
  layout: RunLayout,
  { columns, colour, now }: ViewOptions,
): string {
  const title = run.status === undefined ? run.runbook : plainLine(run.status.title)
  const state = `${layout.state.word}  ${elapsed((run.endedMs ?? now) - run.startedMs)}`
  return `${fitted(title, Math.max(10, columns - state.length - 2))}  ${styled(state, toneStyles[layout.state.tone], colour)}`
}

export const reachLines = ({ status }: RunSnapshot, options: ViewOptions): readonly string[] =>
  status?.reach ? styledLines(reachText(status.reach), 'dim', options) : []

/** Formats a run's status notes, such as a pause or a warning. A warning is also shown in the final result. */
function situationView(
  { id }: RunSnapshot,
  { situation, unconfirmed, isPaused }: RunLayout,
  options: ViewOptions,
) {
  const lines = writeLines([...situation, ...unconfirmed], options)
  return lines.length === 0 ? [] : ['', ...lines, ...(isPaused ? [`  quorate resume ${shortId(id)}`] : [])]
}

function stepLines(
  run: RunSnapshot,
  layout: StepList,
  options: ViewOptions,
  room: number,
): readonly string[] {
  const steps = layout.all
  // With several concurrent actions, there is no way to tell which step each belongs to.
  const several = run.open && run.progress.length > 1
  const progress = run.open && !several ? progressText(run.progress) : ''
  const working = steps.findIndex((step) => step === layout.working)
  const lines = steps.map((step, index) => stepLine(step, index === working ? progress : '', options))
  const indent = `  ${indentOf((options.verbose && steps[working]?.depth) || 0)}`
  const hasBar = working !== -1 && !several
  const bar = hasBar && progressBar(run.progress, { ...options, columns: options.columns - indent.length })
  if (bar) lines.splice(working + 1, 0, indent + bar)
  if (several) lines.splice(working + 1, 0, ...progressLines(run, options))
  if (lines.length <= room) return lines
  const { earlier, shown, later } = layout.around(lines, Math.max(1, room - 2))
  const dim = (note: string) => styled(`    ${note}`, 'dim', options.colour)
  return [...earlier.map(dim), ...shown, ...later.map(dim)]
}

function progressLines({ progress }: RunSnapshot, { columns, colour }: ViewOptions): readonly string[] {
  return progress.flatMap((one) => {
    const indent = '      '
    const label = fitted(one.text ? plainLine(one.text) : one.action, Math.floor(columns / 2))
    const room = columns - indent.length - widthOf(label) - 2
    const bar = progressBar([one], { columns: room, colour })
    if (bar) return `${indent}${styled(`${label}:`, 'dim', colour)} ${bar}`
    const said = progressText([one])
    return said === '' ? [] : fitted(`${indent}${one.text ? '' : `${one.action}: `}${said}`, columns)
  })
}

function silenceLines(
  { silence }: RunLayout,
  { unreachableSinceMs, now, colour }: ViewOptions,
): readonly string[] {
  const texts =
    unreachableSinceMs === undefined
      ? silence.map(lineText)
      : [`Temporal has not responded for ${elapsed(now - unreachableSinceMs)}. Retrying …`]
  return texts.flatMap((text) => ['', styled(text, 'yellow', colour)])
}
