import type { RequestStats, Availability } from '../../views/availability.ts'
import type { StepView } from '../contract/ports.ts'

/** Annotates the longest availability gaps with the step that was running when each one started. */
export function withSteps(measured: Availability, steps: readonly StepView[]): Availability {
  return { ...measured, writes: during(measured.writes, steps), reads: during(measured.reads, steps) }
}

function during(answered: RequestStats, steps: readonly StepView[]): RequestStats {
  const { longestGapAtMs: atMs } = answered
  const step = atMs === undefined ? undefined : stepAt(atMs, steps)
  return step === undefined ? answered : { ...answered, longestGapDuring: step.summary }
}

/**
 * Returns the innermost step running at `atMs`. Groups start before their steps, so that is the step that started last.
 */
function stepAt(atMs: number, steps: readonly StepView[]): StepView | undefined {
  const under = steps.filter(
    ({ status, startedMs, endedMs = Infinity }) =>
      status !== 'notNeeded' && startedMs !== undefined && startedMs <= atMs && atMs <= endedMs,
  )
  return under.toSorted((a, b) => (a.startedMs ?? 0) - (b.startedMs ?? 0)).at(-1)
}
