import { durationText } from '../../dsl/util/duration.ts'
import { render } from '../../dsl/expression/expression.ts'
import type { WaitStep } from '../../dsl/program/waiting-steps.ts'
import { longestWaitMs } from '../../dsl/compile/wait.ts'
import { StepFailure } from './failure.ts'
import type { Values } from '../../dsl/util/json.ts'

/** The duration of a wait. Throws `StepFailure` if it is no duration, or longer than `longestWaitMs`. */
export function waitMsOf({ waitMs }: WaitStep, values: Values): number {
  const ms = render(waitMs, values)
  if (typeof ms !== 'number' || !(ms >= 0))
    throw new StepFailure('failed', `wait needs a duration, not ${JSON.stringify(ms)}`)
  if (ms <= longestWaitMs) return ms
  const limit = durationText(longestWaitMs)
  throw new StepFailure('failed', `a wait takes at most ${limit}, not ${durationText(ms)}`)
}

/** `wait 30s`, or `wait` if the duration is not known yet. */
export function waitSummary(step: WaitStep, values: Values): string {
  try {
    return `wait ${durationText(waitMsOf(step, values))}`
  } catch {
    return 'wait'
  }
}
