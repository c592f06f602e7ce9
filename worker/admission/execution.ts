import { activityInfo } from '@temporalio/activity'
import { type Client, isGrpcServiceError } from '@temporalio/client'

/** One execution of a workflow. The server assigns the run ID, so clients cannot forge it. */
export interface WorkflowExecution {
  readonly workflowId: string
  readonly runId: string
}

/** The first event of an execution. */
export type ExecutionStart = NonNullable<Awaited<ReturnType<typeof readStart>>>

/** Returns the execution that scheduled the current activity. The IDs are empty if there is no workflow. */
export function currentExecution(): WorkflowExecution {
  const { workflowId = '', runId = '' } = activityInfo().workflowExecution ?? {}
  return { workflowId, runId }
}

/**
 * Reads an execution's first event. Returns undefined if the server no longer has the execution. A reset preserves
 * `originalExecutionRunId`:
 * https://github.com/temporalio/api/blob/master/temporal/api/history/v1/message.proto.
 */
export async function readStart(client: Client, execution: WorkflowExecution) {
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
    /** The client's self-reported identity. */
    identity: started.identity ?? '',
    type: started.workflowType?.name ?? '',
    /** True if a schedule started it: https://docs.temporal.io/search-attribute#default-search-attribute. */
    isScheduled: started.searchAttributes?.indexedFields?.['TemporalScheduledById'] !== undefined,
    /** The run ID of the first execution. */
    key: started.firstExecutionRunId ?? '',
    parent: workflowId && runId ? { workflowId, runId } : undefined,
    /** The run ID of the previous execution, if this one was started by continue-as-new. */
    former: started.continuedExecutionRunId || undefined,
    /** True if the execution repeats a run: it comes from a reset, a retry policy or a cron schedule. */
    repeats: started.originalExecutionRunId !== execution.runId || repetitions.has(Number(started.initiator)),
  }
}

const notFound = 5
/** `CONTINUE_AS_NEW_INITIATOR_RETRY` and `CONTINUE_AS_NEW_INITIATOR_CRON_SCHEDULE`. */
const repetitions: ReadonlySet<number> = new Set([2, 3])

/** Returns an execution's first event, or undefined if its run stems from a reset, a retry or a cron repeat. */
export async function findRunStart(
  client: Client,
  { workflowId, runId }: WorkflowExecution,
): Promise<ExecutionStart | undefined> {
  const own = runId === '' ? undefined : await readStart(client, { workflowId, runId })
  // The server deletes old executions of a long run, so the chain may end early.
  let start = own
  while (start?.former && !start.repeats) start = await readStart(client, { workflowId, runId: start.former })
  return start?.repeats ? undefined : own
}
