import { Context } from '@temporalio/activity'
import { ApplicationFailure } from '@temporalio/common'
import { InputError } from '../../activities/common/failure.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { auditOutageCode, auditWaitMs, outageIn } from '../../dsl/util/outage.ts'
import type { PlanWorkflow } from '../../workflows/contract/plan.ts'

/** Returns how long the current activity waits for the audit log. A plan changes nothing, so it fails promptly. */
export const auditWaitOfActivity = (): number =>
  Context.current().info.workflowType === ('quoratePlan' satisfies PlanWorkflow) ? 0 : auditWaitMs

/**
 * Makes Temporal retry a short activity during an outage of the audit log. Throws `InputError` once the activity has
 * waited long enough.
 */
export async function retriedDuringOutage<Result>(work: () => Promise<Result>): Promise<Result> {
  const waitedMs = Date.now() - Context.current().info.scheduledTimestampMs
  try {
    return await work()
  } catch (error) {
    const outage = outageIn(error)
    if (outage === undefined) throw error
    const waitMs = auditWaitOfActivity()
    // The last try starts well after the limit, because the outage may have begun during the first one.
    if (waitMs === 0 || waitedMs > waitMs + 30_000) throw new InputError(messageOf(error))
    throw ApplicationFailure.retryable(secrets.text(outage.message), auditOutageCode)
  }
}
