import type { Client, WorkflowHandle } from '@temporalio/client'
import { unlessNotFound } from '../../client/errors.ts'

type History = Awaited<ReturnType<WorkflowHandle['fetchHistory']>>
export type HistoryEvent = NonNullable<History['events']>[number]

/** One execution of a run. A long run has several, because it continues as new. */
export interface Execution {
  readonly runId: string
  readonly events: readonly HistoryEvent[]
}

export type FetchedRun = Awaited<ReturnType<typeof fetchRun>>

/** Fetches the histories of a closed run, from its last execution back to its first. */
export async function fetchRun(client: Client, workflow: string, lastRunId: string) {
  /** Oldest first. Excludes executions that Temporal has already deleted. */
  const executions: Execution[] = []
  /** The run ID of the first execution. It identifies the run in the audit log. */
  let key = lastRunId
  let runbook = ''
  for (let runId = lastRunId; runId !== '';) {
    const history = await unlessNotFound(client.workflow.getHandle(workflow, runId).fetchHistory())
    if (history === undefined) break
    const events = history.events ?? []
    executions.unshift({ runId, events })
    const begun = events[0]?.workflowExecutionStartedEventAttributes
    key = begun?.firstExecutionRunId || runId
    runbook = begun?.workflowType?.name ?? runbook
    runId = begun?.continuedExecutionRunId ?? ''
  }
  return { workflow, key, runbook, executions }
}

/** Returns the key of the run that an execution belongs to, from the first event of its history. */
export async function fetchRunKey(
  client: Client,
  namespace: string,
  workflowId: string,
  runId: string,
): Promise<string> {
  const { history } = await client.workflowService.getWorkflowExecutionHistory({
    namespace,
    execution: { workflowId, runId },
    maximumPageSize: 1,
  })
  return history?.events?.[0]?.workflowExecutionStartedEventAttributes?.firstExecutionRunId || runId
}

/** Returns the time of an event, in milliseconds since the Unix epoch. */
export function timeOf({ eventTime }: HistoryEvent): number {
  return Number(eventTime?.seconds ?? 0) * 1000 + Math.round((eventTime?.nanos ?? 0) / 1e6)
}
