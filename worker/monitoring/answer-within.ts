import { withinTime } from '../../activities/common/within-time.ts'
import { durationText } from '../../dsl/util/duration.ts'

/** Returns the result of `ask`, or throws if it times out. */
export const withResponseTimeout = <Value>(
  ms: number,
  ask: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> =>
  withinTime(
    { ms, signal: new AbortController().signal },
    ask,
    () => new Error(`no response within ${durationText(ms)}`),
  )
