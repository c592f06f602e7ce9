import { activityInfo } from '@temporalio/activity'
import { type Client, isGrpcServiceError } from '@temporalio/client'

/** One execution of a workflow. The server chooses its run ID, so no client can forge that. */
export interface WorkflowExecution {
  readonly workflowId: string
  readonly runId: string
}

/** The first event of an execution. */
export interface ExecutionStart {
  readonly atMs: number
  /** The identity that the client gave itself. */
  readonly identity: string
  /** The run ID of the first execution. */
  readonly key: string
  readonly parent: WorkflowExecution | undefined
  /** The run ID of the execution that continued as this one. */
  readonly former: string | undefined
  /** The execution comes from a reset, a retry policy or a cron schedule. It repeats a run. */
  readonly repeats: boolean
}

/** The execution that scheduled the current activity. Its IDs are empty for an activity without a workflow. */
export function currentExecution(): WorkflowExecution {
  const { workflowId = '', runId = '' } = activityInfo().workflowExecution ?? {}
  return { workflowId, runId }
}

/**
 * Undefined if the server does not have the execution any more. A reset keeps `originalExecutionRunId`:
 * https://github.com/temporalio/api/blob/master/temporal/api/history/v1/message.proto.
 */
export async function readStart(
  client: Client,
  execution: WorkflowExecution,
): Promise<ExecutionStart | undefined> {
  const request = { namespace: client.options.namespace, execution, maximumPageSize: 1 }
  const answer = await client.workflowService.getWorkflowExecutionHistory(request).catch((error: unknown) => {
    if (isGrpcServiceError(error) && Object.is(error.code, notFound)) return undefined
    throw error
  })
  const [first] = answer?.history?.events ?? []
  const started = first?.workflowExecutionStartedEventAttributes
  if (!first || !started) return undefined
  const { workflowId, runId } = started.parentWorkflowExecution ?? {}
  return {
    atMs: Number(first.eventTime?.seconds ?? 0) * 1000,
    identity: started.identity ?? '',
    key: started.firstExecutionRunId ?? '',
    parent: workflowId && runId ? { workflowId, runId } : undefined,
    former: started.continuedExecutionRunId || undefined,
    repeats: started.originalExecutionRunId !== execution.runId || repetitions.has(Number(started.initiator)),
  }
}

const notFound = 5
/** `CONTINUE_AS_NEW_INITIATOR_RETRY` and `CONTINUE_AS_NEW_INITIATOR_CRON_SCHEDULE`. */
const repetitions: ReadonlySet<number> = new Set([2, 3])

/** The key of the run that an execution belongs to. Undefined if it, or one before it, repeats a run. */
export async function findRunKey(
  client: Client,
  { workflowId, runId }: WorkflowExecution,
): Promise<string | undefined> {
  const own = runId === '' ? undefined : await readStart(client, { workflowId, runId })
  // The server removes old executions of a long run.
  for (
    let start = own;
    start;
    start = start.former ? await readStart(client, { workflowId, runId: start.former }) : undefined
  )
    if (start.repeats) return undefined
  return own?.key
}
