import type { RunSnapshot } from '../../client/run.ts'
import { isInspection } from '../../dsl/systems.ts'
import type { StepView } from '../../workflows/contract/ports.ts'
import { belowSteps, headlineView, reachLines, renderView, stateLine, stepLine } from './view.ts'
import { isVerdictOnly } from './view-end.ts'
import { fitted, plainLine, styled, type ViewOptions } from './terminal.ts'
import { lacksWorker, runLayout } from '../../views/run/layout.ts'

/**
 * Returns a function that formats a run as log lines. Each call returns only new lines: the ID once, each change once
 * it has finished, each step that takes long, and each question, pause and result. Steps that ended before
 * `sinceMs` are left out.
 */
export function lineWriter(sinceMs = 0): (run: RunSnapshot, options: ViewOptions) => readonly string[] {
  // `-` is the key for states that print no line. Whoever continues a run has seen what it reaches.
  const shown = new Set<string>(sinceMs > 0 ? ['-', 'reach'] : ['-'])
  const isNew = (key: string): boolean => !shown.has(key) && shown.add(key).size > 0
  /** The checks that were shown as running. The outline drops them once they have passed. */
  const begun = new Map<string, StepView>()
  let above: readonly StepView[] = []
  /** Concurrent steps interleave, so a heading is repeated after lines that belong to another. */
  const headings = (around: readonly StepView[]): readonly StepView[] => {
    const first = around.findIndex(({ step }, index) => step !== above[index]?.step)
    above = around
    return first < 0 ? [] : around.slice(first).map(asHeading)
  }
  return (run, options) => {
    const layout = runLayout(run)
    const isNewSituation = isNew(situationOf(run, options))
    if (isVerdictOnly(run, options)) return isNewSituation ? renderView(run, options) : []
    // An inspection opens with its verdict, unless something holds it up.
    const isBare = isInspection(run.runbook) && !options.verbose
    if (isBare && !isNewSituation) return []
    const steps = options.verbose ? layout.steps.all : layout.steps.outline
    const around = headingsAround(steps, options)
    const headed = new Set([...around.values()].flat())
    const isHeadingOnly = (step: StepView) =>
      headed.has(step) && (step.role === 'phase' || step.status === 'running')
    const passed = layout.steps.all.flatMap(({ summary: _summary, ...step }) => {
      const shownAs = step.status === 'done' && !options.verbose && begun.get(step.step)
      return shownAs ? [{ ...step, summary: shownAs.summary }] : []
    })
    const news = [...steps, ...passed]
      .filter(({ endedMs = Infinity, status }) => endedMs >= sinceMs || status !== 'done')
      // The question follows in full.
      .filter((step) => options.verbose || step.status !== 'asking')
      .filter((step) => !isHeadingOnly(step) && isNew(stateOf(step, options.now)))
      .toSorted(byTime)
    for (const step of news) if (step.role === 'check') begun.set(step.step, step)
    const stepLines = news
      .flatMap((step) => [...headings(around.get(step) ?? above), step])
      .map((step) =>
        step.blockedSinceMs === undefined
          ? stepLine(step, '', options)
          : plainLine(`${step.summary}: ${step.note}`),
      )
    const situation = isNewSituation
      ? [
          '',
          ...headlineView(run, layout, options),
          stateLine(run, layout, options),
          ...(run.open && run.consoleLink ? [run.consoleLink] : []),
          ...belowSteps(run, layout, { ...options, brief: !options.verbose }).filter(
            (line, at) => at > 0 || line !== '',
          ),
        ]
      : []
    return [
      ...(isNew('head') ? [styled(fitted(run.id, options.columns), 'bold', options.colour)] : []),
      ...(run.status?.reach && isNew('reach') ? reachLines(run, options) : []),
      ...stepLines,
      ...situation,
    ]
  }
}

/** A step that runs for longer than this gets a line before it ends. */
const LONG_MS = 5_000

const isItem = ({ step, folded }: StepView): boolean => step.endsWith(']') && folded === undefined

/** Maps each step to the phases that enclose it, outermost first. The verbose form adds loops and their items. */
function headingsAround(
  steps: readonly StepView[],
  { verbose }: ViewOptions,
): ReadonlyMap<StepView, readonly StepView[]> {
  const outer: StepView[] = []
  return new Map(
    steps.map((step) => {
      while ((outer.at(-1)?.depth ?? -1) >= step.depth) outer.pop()
      outer.push(step)
      const around = outer.filter((one, index) => {
        const inner = outer[index + 1]
        const isLoop = inner !== undefined && (isItem(one) || isItem(inner) || inner.folded !== undefined)
        return inner !== undefined && (one.role === 'phase' || (verbose && isLoop))
      })
      return [step, around]
    }),
  )
}

const asHeading = ({ step, summary, depth, role }: StepView): StepView => ({
  ...{ step, summary, depth, status: 'running' },
  ...(role && { role }),
})

/** Sorts steps by end time, so that a group comes after its steps. Steps that have not ended come last. */
const byTime = (left: StepView, right: StepView): number =>
  timeOf(left) - timeOf(right) || (left.endedMs === undefined ? 0 : right.depth - left.depth)

const timeOf = ({ endedMs = Number.MAX_SAFE_INTEGER }: StepView): number => endedMs

/** Returns a key for the state of a step, or `-` if that state prints no line. */
function stateOf(view: StepView, now: number): string {
  const { step, status, startedMs, endedMs, folded } = view
  if (status === 'pending') return '-'
  if (isItem(view) && status === 'done') return '-'
  if (folded !== undefined) return `${step} ${Math.floor(folded / 100)}`
  if (view.blockedSinceMs !== undefined) return `${step} blocked ${view.blockedSinceMs}`
  if (status !== 'running') return `${step} ${status} ${endedMs ?? ''}`
  return startedMs !== undefined && now - startedMs > LONG_MS ? `${step} running` : '-'
}

function situationOf(run: RunSnapshot, { unreachableSinceMs }: ViewOptions): string {
  const { waiting } = run.status?.view ?? {}
  if (unreachableSinceMs !== undefined) return `unreachable ${unreachableSinceMs}`
  if (run.ending !== undefined) return 'ending'
  if (run.busy) return 'busy'
  if (lacksWorker(run)) return 'no worker'
  if (waiting !== undefined) return `waiting ${waiting.sinceMs}`
  if (run.status?.paused !== undefined) return `paused ${run.status.paused.sinceMs}`
  if (run.phase === 'scheduled') return 'scheduled'
  if (run.status?.queuedBehind !== undefined) return `queued ${run.status.queuedBehind.run}`
  const working = run.status?.view.steps.findLast(({ status }) => status === 'running')
  if (run.progress.some(({ auditOutage }) => auditOutage !== undefined)) return `outage ${working?.step}`
  if (run.down !== undefined && working?.untilMs !== undefined) return `down ${working.step}`
  return '-'
}
