import { CancelledFailure } from '@temporalio/common'
import { messageOf } from '../../dsl/util/text.ts'

const overloaded = 'The worker or the Temporal server may be overloaded: see QUORATE_HEARTBEAT_TIMEOUT.'

/** The SDK gives only the name of the reason. Source: `ActivityCancelReason` in sdk-core's activity_task.proto. */
const reasons: Readonly<Record<string, string>> = {
  NOT_FOUND: `Temporal no longer waits for this attempt: its heartbeats came too late, or the run has ended. An open run repeats the step. ${overloaded}`,
  TIMED_OUT: `This attempt was too late with a heartbeat or with its result. Temporal repeats the step. ${overloaded}`,
  CANCELLED: 'The run has cancelled this step.',
  WORKER_SHUTDOWN: 'The worker was shut down. Another one continues.',
  PAUSED: 'The activity was paused in Temporal.',
  RESET: 'The activity was reset in Temporal.',
}

/** Returns a signal that aborts with an activity's own, and whose reason people can read in the record. */
export function withExplainedReason(cancellation: AbortSignal): AbortSignal {
  const own = new AbortController()
  const abort = (): void => {
    const why = reasons[messageOf(cancellation.reason)]
    own.abort(why === undefined ? cancellation.reason : new CancelledFailure(why, [], cancellation.reason))
  }
  if (cancellation.aborted) abort()
  else cancellation.addEventListener('abort', abort, { once: true })
  return own.signal
}

/** Returns true for the reason of either signal if only the worker was shut down. */
export const isShutdown = (error: unknown): boolean =>
  error instanceof CancelledFailure && messageOf(error.cause ?? error) === 'WORKER_SHUTDOWN'
