import {
  WorkflowExecutionAlreadyStartedError,
  WorkflowFailedError,
  type WorkflowHandle,
} from '@temporalio/client'
import { ActivityFailure, ApplicationFailure, TimeoutFailure } from '@temporalio/common'
import type { ActionContext, ExternalActivityCall } from '../../activities/engine/action/action.ts'
import { createReadingContext } from '../../activities/engine/execute/reading-context.ts'
import { ActionError, UnknownOutcomeError } from '../../activities/common/failure.ts'
import { unlessAborted } from '../../activities/common/unless-aborted.ts'
import type { Json } from '../../dsl/program/program.ts'
import { waitForResult } from '../../dsl/util/temporal-result.ts'
import type { ElsewhereRequest, ElsewhereWorkflow, RunIdentity } from '../../workflows/contract/ports.ts'
import type { WorkerParts } from '../parts.ts'

/**
 * Runs an activity on external workers and returns its result. A second call with the same `key` waits for and returns
 * the result of the first. If the first failed, the activity runs again.
 */
export async function runExternalActivity(
  { client, taskQueue, gate }: WorkerParts,
  { key, ...request }: ExternalActivityCall,
  signal: AbortSignal,
): Promise<Json> {
  const workflowId = `quorate-activity/${key}`
  await gate.issueTicket({ id: workflowId, request })
  const handle = await client.workflow
    .start<ElsewhereWorkflow>('quorateActivity', {
      taskQueue,
      workflowId,
      args: [request],
      workflowIdReusePolicy: 'ALLOW_DUPLICATE_FAILED_ONLY',
    })
    .catch((error: unknown): WorkflowHandle<ElsewhereWorkflow> => {
      if (error instanceof WorkflowExecutionAlreadyStartedError) return client.workflow.getHandle(workflowId)
      throw error
    })
  try {
    return await unlessAborted(waitForResult(handle), signal)
  } catch (error) {
    throw error instanceof WorkflowFailedError ? failureOf(error, request) : error
  }
}

function failureOf(
  { cause: ended }: WorkflowFailedError,
  { activity, queue }: Pick<ElsewhereRequest, 'activity' | 'queue'>,
): Error {
  const cause = ended instanceof ActivityFailure ? ended.cause : ended
  if (cause instanceof TimeoutFailure && cause.timeoutType === 'SCHEDULE_TO_START')
    return new ActionError(`No worker is polling task queue ${queue}, so ${activity} did not run.`, { cause })
  if (cause instanceof ApplicationFailure)
    return new ActionError(`${activity} failed: ${cause.message}`, { cause })
  return new UnknownOutcomeError(
    `${activity} on task queue ${queue} did not report a result. Check what it did, then retry.`,
    { cause },
  )
}

/** Returns a read-only context in which a custom kind can query its members on external workers. */
export async function observingContext(
  run: RunIdentity,
  parts: WorkerParts,
  signal: AbortSignal,
): Promise<ActionContext> {
  const reading = await createReadingContext(parts.environment, { run }, signal)
  return { ...reading, callExternalActivity: (call) => runExternalActivity(parts, call, signal) }
}
