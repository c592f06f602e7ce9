import { durationText } from '../../dsl/util/duration.ts'
import { render } from '../../dsl/expression/expression.ts'
import {
  type FoundOpening,
  findOpening,
  waitedTimeOf,
  waitedTimeText,
} from '../../dsl/expression/waited-time.ts'
import type { WaitStep } from '../../dsl/program/program.ts'
import { longestWaitMs } from '../../dsl/compile/wait.ts'
import { orStepFailure, StepFailure } from './failure.ts'
import type { Direction, Run } from './run.ts'
import type { StepContext } from './step-context.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { Opening } from '../../dsl/util/time-window.ts'

/** Runs a `wait` step. */
export async function performWait(
  { ports, outline, report }: Run,
  { phase, ignoresCancel }: Direction,
  step: WaitStep,
  { path, scope, summary }: StepContext & { readonly summary: string },
): Promise<null> {
  const sleep = (ms: number): Promise<void> => {
    outline.mark(path, { untilMs: ports.now() + ms })
    report(phase)
    return ports.sleep(ms, summary, ignoresCancel)
  }
  const { time } = step
  if (time === undefined) {
    await sleep(orStepFailure(() => waitMsOf(step, scope.values())))
    return null
  }
  const waited = orStepFailure(() => waitedTimeOf(time, scope.values()))
  // If no worker was running while the window was open, wait for the next window.
  for (;;) {
    const request = { ...waited, nowMs: ports.now() }
    const found = (await ports.findOpening?.(request, summary, ignoresCancel)) ?? findOpening(request)
    const { fromMs, toMs = Infinity } = reachable(found, request.nowMs)
    if (fromMs > ports.now()) await sleep(fromMs - ports.now())
    if (ports.now() < toMs) return null
  }
}

/** Throws `StepFailure` if the time is invalid or too far in the future. */
export function reachable(found: FoundOpening, nowMs: number): Opening {
  if ('problem' in found) throw new StepFailure('failed', found.problem)
  requireShort(found.fromMs - nowMs)
  return found
}

/** Returns the duration of a wait. Throws `StepFailure` if it is not a duration or is too long. */
function waitMsOf({ waitMs }: WaitStep, values: Values): number {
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
  try {
    return `wait ${step.time ? waitedTimeText(waitedTimeOf(step.time, values)) : durationText(waitMsOf(step, values))}`
  } catch {
    return 'wait'
  }
}
