import type { RunSnapshot } from '../../client/run.ts'
import { shownOfRun } from '../../dsl/program/shown-steps.ts'
import type { StepView } from '../../workflows/contract/ports.ts'
import { reachLines, renderView, stepLine } from './view.ts'
import { type ViewOptions, plainLine } from './terminal.ts'
import { headlineLines } from '../../views/run/headline.ts'
import { writeLines } from './view-lines.ts'
import { lacksWorker } from '../../views/run/layout.ts'

/**
 * Returns a function that formats a run as log lines. Each call returns only new lines: the ID once, each step once it
 * has finished or has been running for a few seconds, and each question, pause and result.
 */
export function lineWriter(): (run: RunSnapshot, options: ViewOptions) => readonly string[] {
  // `-` is the key for states that print no line.
  const shown = new Set<string>(['-'])
  const isNew = (key: string): boolean => !shown.has(key) && shown.add(key).size > 0
  let above: readonly StepView[] = []
  /** Concurrent loop items interleave, so an item's heading is repeated after lines from another item. */
  const headings = (around: readonly StepView[]): readonly StepView[] => {
    const first = around.findIndex(({ step }, index) => step !== above[index]?.step)
    above = around
    return first < 0 ? [] : around.slice(first).map(asHeading)
  }
  return (run, options) => {
    const headline = writeLines(headlineLines(run), options)
    const [head = '', ...frame] = renderView({ ...run, ...withoutSteps(run) }, options).slice(headline.length)
    const steps = shownOfRun(run.status?.view.steps ?? [])
    const loops = loopsAround(steps)
    const headed = new Set([...loops.values()].flat())
    const isNewSituation = isNew(situationOf(run, options))
    return [
      ...(isNew('head') ? [head] : []),
      ...(isNewSituation ? headline : []),
      ...(run.status?.reach && isNew('reach') ? reachLines(run, options) : []),
      ...steps
        .filter(
          (step) => !(step.status === 'running' && headed.has(step)) && isNew(stateOf(step, options.now)),
        )
        .toSorted(byTime)
        .flatMap((step) => [...headings(loops.get(step) ?? []), isPhase(step) ? asHeading(step) : step])
        .map((step) =>
          step.blockedSinceMs === undefined
            ? stepLine(step, '', options)
            : plainLine(`${step.summary}: ${step.note}`),
        ),
      ...(isNewSituation ? [...frame.slice(1), ...doneLines(run)] : []),
    ]
  }
}

/** Reports the success of a run without outputs. Log output has no header that would show the final status. */
const doneLines = ({ ending }: RunSnapshot): readonly string[] =>
  ending?.phase === 'done' && Object.keys(ending.result.outputs).length === 0 ? ['', 'Done.'] : []

const LONG_MS = 3_000

/** True if a step is a phase. Step ids cannot contain a dash, so only the compiler generates `phase-N`. */
const isPhase = ({ step }: StepView): boolean => /(^|\/)phase-\d+$/.test(step)

const isItem = ({ step, folded }: StepView): boolean => step.endsWith(']') && folded === undefined

/** Maps each step to the loops and loop items that enclose it, outermost first. */
function loopsAround(steps: readonly StepView[]): ReadonlyMap<StepView, readonly StepView[]> {
  const outer: StepView[] = []
  return new Map(
    steps.map((step) => {
      while ((outer.at(-1)?.depth ?? -1) >= step.depth) outer.pop()
      outer.push(step)
      const around = outer.filter((one, index) => {
        const inner = outer[index + 1]
        return inner !== undefined && (isItem(one) || isItem(inner) || inner.folded !== undefined)
      })
      return [step, around]
    }),
  )
}

const asHeading = ({ step, summary, depth }: StepView): StepView => ({
  step,
  summary,
  depth,
  status: 'running',
})

/** Sorts steps by end time. A group comes after its steps, and a phase before them. */
function byTime(left: StepView, right: StepView): number {
  const [leftMs, rightMs] = [left, right].map((step) => (isPhase(step) ? step.startedMs : step.endedMs))
  if (leftMs === undefined || rightMs === undefined) return 0
  return leftMs - rightMs || (isPhase(left) || isPhase(right) ? 0 : right.depth - left.depth)
}

function withoutSteps({ status }: RunSnapshot): Partial<RunSnapshot> {
  if (status === undefined) return {}
  const { reach: _shownOnce, ...rest } = status
  return { status: { ...rest, view: { ...status.view, steps: [] } } }
}

/** Returns a key for the state of a step, or `-` if that state prints no line. */
function stateOf(view: StepView, now: number): string {
  const { step, status, startedMs, endedMs, folded } = view
  if (status === 'pending') return '-'
  if (isPhase(view)) return status === 'notNeeded' ? '-' : step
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
