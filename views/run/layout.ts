import { identityText, type Person } from '../../dsl/policy/person.ts'
import { shownOfRun } from '../../dsl/program/shown-steps.ts'
import { countOf } from '../../dsl/util/text.ts'
import type { RunPhase, StepView } from '../../workflows/contract/ports.ts'
import type { FailureDetails, RunStatus } from '../../workflows/contract/run-api.ts'
import { headlineLines } from './headline.ts'
import { outlineOf } from './outline.ts'
import { unconfirmedLines } from './unconfirmed.ts'
import { linesOf, toned } from './lines.ts'
import { isFinalPhase, phaseAppearances, reachText, situationLines, stateWords, withCluster } from './run.ts'

/** A run as a client or its own workflow sees it. */
export interface ShownRun extends Partial<Person>, Partial<Record<'runbook' | 'cluster' | 'lock', string>> {
  readonly open: boolean
  readonly phase?: RunPhase
  readonly terminated?: true
  readonly busy?: true
  /** Absent while no worker is responding. */
  readonly status?: Parameters<typeof situationLines>[0] &
    Pick<RunStatus, 'title' | 'view'> &
    Partial<Pick<RunStatus, 'run' | 'unconfirmed'>> & { readonly reach?: RunStatus['reach'] }
  readonly ending?: {
    readonly phase: RunPhase
    readonly message?: string
    readonly details?: Pick<FailureDetails, 'cause'>
    readonly result?: Pick<RunStatus['view'], 'overrides' | 'warnings'>
  }
}

export type RunLayout = ReturnType<typeof runLayout>

/**
 * Decides what is shown about a run, most urgent first. The writers for the terminal, the Temporal UI, chat and the
 * console add their markup and controls, and leave out what does not fit. See also `questionView` and `resultView`.
 */
export function runLayout(run: ShownRun & Parameters<typeof headlineLines>[0]) {
  const { open, status, by, ending, phase = 'starting' } = run
  const ended = { view: ending?.result ? { ...ending.result, phase: ending.phase } : {} }
  return {
    headline: headlineLines(run),
    title: titleOf(run),
    /** Why the run did not complete, or "". The headline has the members that are down. */
    cause: ending?.details?.cause ?? ending?.message ?? '',
    state: { ...phaseAppearances[phase], word: stateWords({ ...run, phase }) },
    requester: by ? identityText({ ...run, by }) : '',
    reach: status?.reach ? reachText(status.reach) : '',
    situation: situationLines(status ?? ended, open),
    unconfirmed: open && status ? unconfirmedLines(status) : [],
    silence: linesOf(
      run.busy && toned('warn', 'The run is still in progress, but its worker is too busy to report steps.'),
      lacksWorker(run) &&
        toned(
          'warn',
          'No worker is responding for this run: all are busy or outdated (`quorate doctor`), or none is running (`quorate worker`).',
        ),
    ),
    isPaused: open && status?.paused !== undefined,
    steps: stepsOf(status?.view.steps ?? [], open, open && !status?.view.waiting),
  }
}

export const titleOf = ({ status, runbook = '', cluster, lock }: ShownRun): string =>
  withCluster(status?.title ?? runbook, cluster ?? lock)

/** A run in a final phase is about to close and does not need a worker. */
export const lacksWorker = ({ open, status, phase, busy }: ShownRun): boolean =>
  open && status === undefined && !busy && !isFinalPhase(phase)

const isCurrent = ({ status, folded }: StepView): boolean =>
  folded !== undefined || ['running', 'waiting', 'asking', 'failed'].includes(status)

function stepsOf(steps: readonly StepView[], isOpen: boolean, looksAhead: boolean) {
  // A question's details list the changes that follow it.
  const outline = outlineOf(steps, looksAhead)
  return { ...listOf(shownOfRun(steps), isOpen), outline, short: listOf(outline, isOpen) }
}

export type StepList = ReturnType<typeof listOf>

const listOf = (all: readonly StepView[], isOpen: boolean) => ({
  all,
  current: all.filter(isCurrent),
  finished: all.filter((step) => step.status !== 'pending' && !isCurrent(step)),
  /** The step whose progress is shown. A group is running while any of its steps is, so this is the last one. */
  working: isOpen ? all.findLast(({ status }) => status === 'running') : undefined,
  /** Returns `size` of the steps' rows around the latest step, and notes for the rows that are left out. */
  around<Row>(rows: readonly Row[], size: number, before = Math.floor(size / 2)) {
    const here = all.findLastIndex(({ status }) => status !== 'pending')
    const from = Math.max(0, Math.min(here - before, rows.length - size))
    const note = (count: number, noun: string) => (count > 0 ? [`… ${countOf(count, noun)}`] : [])
    return {
      earlier: note(from, 'earlier step'),
      shown: rows.slice(from, from + size),
      later: note(rows.length - from - size, 'more step'),
    }
  },
})
