import { scheduleActivity, workflowInfo } from '@temporalio/workflow'
import type { Json } from '../../dsl/program/program.ts'
import type { ElsewhereRequest } from '../contract/ports.ts'
import { hasChange } from '../contract/old-histories.ts'

/**
 * Runs a single activity on other workers. An action starts this workflow and waits for its result, so that the guards
 * and the audit log treat the activity like any other action. Temporal never retries the activity, because only an
 * operator can tell whether a retry is safe.
 */
export async function quorateActivity(request: ElsewhereRequest): Promise<Json> {
  const { activity, queue, input, timeoutMs } = request
  const isHarmless =
    ['quorate.notify', 'quorate.schedule'].includes(activity) && queue === workflowInfo().taskQueue
  // A worker that admits runs verifies that one of its own actions started this workflow.
  if (!isHarmless && hasChange('workers-admit-activities'))
    await scheduleActivity('quorate.ticket', [request], {
      startToCloseTimeout: '30s',
      retry: { initialInterval: '500ms', maximumInterval: '10s', maximumAttempts: 40 },
    })
  return scheduleActivity<Json>(activity, [input], {
    taskQueue: queue,
    startToCloseTimeout: timeoutMs,
    scheduleToStartTimeout: Math.min(timeoutMs, 60_000),
    retry: { maximumAttempts: 1 },
  })
}
