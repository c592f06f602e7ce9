import { ActivityFailure } from '@temporalio/common'
import { scheduleActivity } from '@temporalio/workflow'
import { defined, type Json } from '../../dsl/util/json.ts'
import { actionErrorTypes, stepFailure } from '../run/activity-failure.ts'
import type { PlanPorts, Preview, PreviewRequest } from '../contract/plan.ts'
import type { RunIdentity } from '../contract/ports.ts'
import { graceMs, activityRequest } from '../run/temporal-ports.ts'

/** Creates the ports for planning inside a Temporal workflow. Reads and previews run as activities. */
export function planPorts(
  identity: RunIdentity,
  heartbeatTimeoutMs: number,
): Pick<PlanPorts, 'read' | 'preview'> {
  return {
    async read(call) {
      try {
        return await scheduleActivity<Json>(
          call.action,
          [{ ...activityRequest(identity, call), isPlanned: true }],
          {
            summary: call.summary,
            startToCloseTimeout: call.timeoutMs + graceMs,
            heartbeatTimeout: heartbeatTimeoutMs,
            retry,
          },
        )
      } catch (error) {
        if (error instanceof ActivityFailure) throw stepFailure(error, true)
        throw error
      }
    },
    async preview(call, model, unknown, recovery) {
      try {
        return await previewed(call.summary, {
          action: call.action,
          request: activityRequest(identity, call),
          ...defined({ model, recovery }),
          ...(unknown.length === 0 ? {} : { unknown }),
        })
      } catch (error) {
        if (!(error instanceof ActivityFailure)) throw error
        const { message } = stepFailure(error, true)
        return { changes: [], complete: false, stopped: { kind: 'failed', message } }
      }
    },
  }
}

const previewed = (summary: string, request: PreviewRequest): Promise<Preview> =>
  scheduleActivity('quorate.preview', [request], {
    startToCloseTimeout: '2m',
    summary: `${summary} (preview)`,
    retry,
  })

/** These activities change nothing, so they can be retried after any crash. */
const retry = {
  initialInterval: 200,
  backoffCoefficient: 2,
  maximumAttempts: 3,
  nonRetryableErrorTypes: actionErrorTypes,
}
