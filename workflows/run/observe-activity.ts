import { ActivityFailure } from '@temporalio/common'
import { ActivityCancellationType, isCancellation, scheduleActivity } from '@temporalio/workflow'
import type { Observed } from '../../dsl/inventory/watched-members.ts'
import { auditWaitMs } from '../../dsl/util/outage.ts'
import type { MembersRequest } from '../contract/ports.ts'
import { stepFailure } from './activity-failure.ts'
import { rowText } from './announce.ts'

/** The time for the queries themselves. A kind's `member` action can be slow. */
const queriesMs = 10 * 60_000

/** Observes members around a custom change. Throws `StepFailure`. */
export async function runObservation(
  request: MembersRequest,
  summary: string,
  heartbeatTimeout: number,
): Promise<Observed> {
  try {
    return await scheduleActivity<Observed>('quorate.members', [request], {
      summary: rowText(summary),
      startToCloseTimeout: request.delayMs + request.patienceMs + auditWaitMs + queriesMs,
      heartbeatTimeout,
      cancellationType: ActivityCancellationType.TRY_CANCEL,
      retry: { initialInterval: 200, maximumInterval: 10_000, maximumAttempts: 10 },
    })
  } catch (error) {
    if (!(error instanceof ActivityFailure) || isCancellation(error)) throw error
    throw stepFailure(error, true)
  }
}
