import { setTimeout as sleep } from 'node:timers/promises'
import { Context, type Info } from '@temporalio/activity'
import { ApplicationFailure } from '@temporalio/common'
import { recordOf } from '../../dsl/util/json.ts'

/**
 * Holds this activity's step without running it, then returns it to Temporal for the next worker. Throws a retryable
 * failure, or the cancellation reason.
 */
export async function handBack(afterMs: number, ending: AbortSignal): Promise<never> {
  const context = Context.current()
  const text =
    'The worker is stopping and will not take down any more members. Another worker will take over.'
  const details = { text, handedBack: handedBack(context.info) + 1 }
  const over = AbortSignal.any([ending, context.cancellationSignal])
  const endMs = performance.now() + afterMs
  do {
    context.heartbeat(details)
    await sleep(1000, undefined, { signal: over }).catch(() => undefined)
  } while (!over.aborted && performance.now() < endMs)
  if (!ending.aborted) context.cancellationSignal.throwIfAborted()
  throw ApplicationFailure.create({ message: text, type: 'WorkerShutdown', nextRetryDelay: 200 })
}

/**
 * Returns the attempt number, not counting attempts that were handed back, since those changed nothing. Temporal gives
 * each attempt the last heartbeat from earlier attempts:
 * https://docs.temporal.io/encyclopedia/detecting-activity-failures#activity-heartbeat.
 */
export const attemptNumber = (info: Info): number => info.attempt - handedBack(info)

function handedBack({ heartbeatDetails }: Info): number {
  const { handedBack: count } = recordOf(heartbeatDetails)
  return typeof count === 'number' ? count : 0
}
