import { CancelledFailure } from '@temporalio/common'
import { messageOf } from '../../dsl/util/text.ts'

const overloaded = 'The worker or the Temporal server may be overloaded: see QUORATE_HEARTBEAT_TIMEOUT.'

/**
 * Descriptions of cancellation reasons. The SDK provides only the name. Source: `ActivityCancelReason` in sdk-core's
 * activity_task.proto.
 */
const reasons: Readonly<Record<string, string>> = {
  NOT_FOUND: `Temporal is no longer waiting for this attempt: its heartbeats arrived too late, or the run has finished. If the run is still active, it will retry the step. ${overloaded}`,
  TIMED_OUT: `This attempt did not send a heartbeat or its result in time. Temporal will retry the step. ${overloaded}`,
  CANCELLED: 'The run cancelled this step.',
  WORKER_SHUTDOWN: 'The worker was shut down. Another worker will take over.',
  PAUSED: 'The activity was paused in Temporal.',
  RESET: 'The activity was reset in Temporal.',
}

/** Returns a signal that follows the activity's cancellation signal, with a human-readable reason for the audit log. */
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

/** True if an abort reason, whether the SDK's or one from `withExplainedReason`, is just a worker shutdown. */
export const isShutdown = (error: unknown): boolean =>
  error instanceof CancelledFailure && messageOf(error.cause ?? error) === 'WORKER_SHUTDOWN'
