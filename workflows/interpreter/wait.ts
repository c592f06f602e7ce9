import { orElse } from '../../dsl/util/attempt.ts'
import { durationText } from '../../dsl/util/duration.ts'
import { render } from '../../dsl/expression/expression.ts'
import { type FoundOpening, waitedTimeOf, waitedTimeText } from '../../dsl/expression/waited-time.ts'
import { longestWaitMs, type WaitStep } from '../../dsl/program/program.ts'
import { StepFailure } from './failure.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { Opening } from '../../dsl/util/time-window.ts'

/** Throws `StepFailure` if the time is invalid or too far in the future. */
export function reachable(found: FoundOpening, nowMs: number): Opening {
  if ('problem' in found) throw new StepFailure('failed', found.problem)
  requireShort(found.fromMs - nowMs)
  return found
}

/** Returns the duration of a wait. Throws `StepFailure` if it is not a duration or is too long. */
export function waitMsOf({ waitMs }: WaitStep, values: Values): number {
  const ms = waitMs && render(waitMs, values)
  if (typeof ms !== 'number' || !(ms >= 0))
    throw new StepFailure('failed', `"wait" must be a duration, not ${JSON.stringify(ms)}`)
  requireShort(ms)
  return ms
}

function requireShort(ms: number): void {
  if (ms <= longestWaitMs) return
  const limit = durationText(longestWaitMs)
  throw new StepFailure('failed', `a wait of ${durationText(ms)} exceeds the maximum of ${limit}`)
}

/** Returns `wait 30s` or `wait until 2027-03-01T02:00Z`, or just `wait` if the value is not known yet. */
export function waitSummary(step: WaitStep, values: Values): string {
  const time = () =>
    step.time ? waitedTimeText(waitedTimeOf(step.time, values)) : durationText(waitMsOf(step, values))
  return orElse(() => `wait ${time()}`, 'wait')
}
