import type { RequestStats, Availability } from '../../views/availability.ts'
import type { StepView } from '../contract/ports.ts'

/** Adds to the longest gaps in the availability the step that was running when they began. */
export function withSteps(measured: Availability, steps: readonly StepView[]): Availability {
  return {
    ...measured,
    writes: during(measured.writes, steps),
    reads: during(measured.reads, steps),
  }
}

function during(answered: RequestStats, steps: readonly StepView[]): RequestStats {
  const { longestGapAtMs: atMs } = answered
  const step = atMs === undefined ? undefined : stepAt(atMs, steps)
  return step === undefined ? answered : { ...answered, longestGapDuring: step.summary }
}

/** The running step that began last. Groups begin before the steps in them, so this is the innermost one. */
function stepAt(atMs: number, steps: readonly StepView[]): StepView | undefined {
  const under = steps.filter(
    ({ status, startedMs, endedMs = Infinity }) =>
      status !== 'notNeeded' && startedMs !== undefined && startedMs <= atMs && atMs <= endedMs,
  )
  return under.reduce<StepView | undefined>(
    (last, step) => ((step.startedMs ?? 0) >= (last?.startedMs ?? 0) ? step : last),
    undefined,
  )
}
