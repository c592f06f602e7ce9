import { withinTime } from '../../activities/common/within-time.ts'
import { StoreOutage } from '../../audit/record/store.ts'

/** Longer than a connection attempt or a wait for SQLite's lock, whose own errors are more specific. */
const answerMs = 15_000

/**
 * Limits a request to the audit log that a step is waiting for. A server that hangs then counts as an outage, rather
 * than using up the step's timeout or delaying a change long after its guard passed.
 */
export const answered = <Value>(request: Promise<Value>): Promise<Value> =>
  withinTime(
    { ms: answerMs, signal: new AbortController().signal },
    () => request,
    () => new StoreOutage(`The audit log did not respond within ${answerMs / 1000} s.`),
  )
