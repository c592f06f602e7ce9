import { ActivityFailure } from '@temporalio/common'
import { CancellationScope, scheduleActivity } from '@temporalio/workflow'
import { messageOf } from '../../dsl/util/text.ts'
import type { Approval } from '../contract/ports.ts'
import type { DecisionCheck, DecisionVerdict } from '../contract/run-api.ts'
import { coveredBy } from './requirements.ts'

/**
 * Asks a worker to check a decision against the current policy and owners, after the run's own policy has accepted it. The worker
 * records the decision for the executor.
 */
export async function checkDecisionWithWorker(
  check: Omit<DecisionCheck, 'approval'>,
  approval: Approval | undefined,
): Promise<DecisionVerdict> {
  const { by, required } = approval ?? {}
  const terms = { ...coveredBy(approval), ...(by && { by }), ...(required && { required }) }
  const request: DecisionCheck = { ...check, ...(approval && { approval: terms }) }
  try {
    return await CancellationScope.nonCancellable(() =>
      scheduleActivity<DecisionVerdict>('quorate.decision', [request], {
        summary: `check "${check.decision}" against the policy`,
        startToCloseTimeout: '30s',
        // Nobody is there to resend an advance approval, so its retries outlast an outage of the audit log.
        retry: {
          initialInterval: '300ms',
          maximumInterval: '10s',
          maximumAttempts: check.update === '' ? 40 : 4,
        },
      }),
    )
  } catch (error) {
    if (!(error instanceof ActivityFailure)) throw error
    return {
      why: `The decision could not be checked against the policy: ${messageOf(error.cause)} Send the decision again.`,
    }
  }
}
