import { withinTime } from '../../activities/common/within-time.ts'
import { durationText } from '../../dsl/util/duration.ts'

/** Returns the answer of `ask`, or throws if there is none in time. */
export const answerWithin = <Value>(
  ms: number,
  ask: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> =>
  withinTime(
    { ms, signal: new AbortController().signal },
    ask,
    () => new Error(`no answer within ${durationText(ms)}`),
  )
