import type { WorkflowHandle } from '@temporalio/client'

export type HistoryEvent = NonNullable<Awaited<ReturnType<WorkflowHandle['fetchHistory']>>['events']>[number]

/**
 * Yields the events of a run's history, the existing ones first. The server pushes new events, which costs less than
 * polling. Stops when the run finishes. Throws after `timeoutMs`.
 */
export async function* growingHistory(
  { client, workflowId }: WorkflowHandle,
  timeoutMs: number,
): AsyncGenerator<readonly HistoryEvent[]> {
  const deadline = Date.now() + timeoutMs
  const request = { namespace: client.options.namespace, execution: { workflowId }, waitNewEvent: true }
  let nextPageToken = new Uint8Array()
  do {
    const page = await client.withDeadline(deadline, () =>
      client.workflowService.getWorkflowExecutionHistory({ ...request, nextPageToken }),
    )
    yield page.history?.events ?? []
    nextPageToken = Uint8Array.from(page.nextPageToken)
  } while (nextPageToken.length > 0)
}
