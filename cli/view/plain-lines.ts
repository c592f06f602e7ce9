import type { RunSnapshot } from '../../client/run.ts'
import { shownOfRun } from '../../dsl/program/shown-steps.ts'
import type { StepView } from '../../workflows/contract/ports.ts'
import { lacksWorker, renderView, stepLine } from './view.ts'
import type { ViewOptions } from './view-options.ts'

/**
 * Returns a function that shows a run as lines for a log. Each call returns only new lines: the ID once, each step when
 * it has ended or has run for some seconds, and each question, pause and result.
 */
export function lineWriter(): (run: RunSnapshot, options: ViewOptions) => readonly string[] {
  // `-` stands for a state without a line.
  const shown = new Set<string>(['-'])
  const isNew = (key: string): boolean => !shown.has(key) && shown.add(key).size > 0
  return (run, options) => {
    const [head = '', ...frame] = renderView({ ...run, ...withoutSteps(run) }, options)
    const steps = shownOfRun(run.status?.view.steps ?? [])
    return [
      ...(isNew('head') ? [head] : []),
      ...steps
        .filter((step) => isNew(stateOf(step, options.now)))
        .toSorted(byTime)
        .map((step) => stepLine(isPhase(step) ? asHeading(step) : step, '', options)),
      ...(isNew(situationOf(run, options)) ? frame.slice(1) : []),
    ]
  }
}

const LONG_MS = 3_000

/** No id has a dash, so only the compiler makes such a path. */
const isPhase = ({ step }: StepView): boolean => /(^|\/)phase-\d+$/.test(step)

const asHeading = ({ step, summary, depth }: StepView): StepView => ({
  step,
  summary,
  depth,
  status: 'running',
})

/** Sorts steps by their end. A group comes after its steps, and a phase before them. */
function byTime(left: StepView, right: StepView): number {
  const [leftMs, rightMs] = [left, right].map((step) => (isPhase(step) ? step.startedMs : step.endedMs))
  if (leftMs === undefined || rightMs === undefined) return 0
  return leftMs - rightMs || (isPhase(left) || isPhase(right) ? 0 : right.depth - left.depth)
}

function withoutSteps({ status }: RunSnapshot): Partial<RunSnapshot> {
  return status === undefined ? {} : { status: { ...status, view: { ...status.view, steps: [] } } }
}

/** Returns a key for the state of a step, or `-` for a state without a line. */
function stateOf(view: StepView, now: number): string {
  const { step, status, startedMs, endedMs, folded } = view
  if (status === 'pending') return '-'
  if (isPhase(view)) return status === 'notNeeded' ? '-' : step
  if (folded !== undefined) return `${step} ${Math.floor(folded / 100)}`
  if (status !== 'running') return `${step} ${status} ${endedMs ?? ''}`
  return startedMs !== undefined && now - startedMs > LONG_MS ? `${step} running` : '-'
}

function situationOf(run: RunSnapshot, { unreachableSinceMs }: ViewOptions): string {
  const { waiting } = run.status?.view ?? {}
  if (unreachableSinceMs !== undefined) return `unreachable ${unreachableSinceMs}`
  if (run.ending !== undefined) return 'ending'
  if (lacksWorker(run)) return 'no worker'
  if (waiting !== undefined) return `waiting ${waiting.sinceMs}`
  if (run.status?.paused !== undefined) return `paused ${run.status.paused.sinceMs}`
  if (run.status?.queuedBehind !== undefined) return `queued ${run.status.queuedBehind.run}`
  return '-'
}
