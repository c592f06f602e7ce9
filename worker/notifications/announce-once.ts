import { type Client, WorkflowExecutionAlreadyStartedError } from '@temporalio/client'
import { toStoredJson } from '../../audit/record/from-run.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import type { ElsewhereWorkflow } from '../../workflows/contract/ports.ts'

/** Sends a notification through a workflow, whose ID prevents duplicates when there are several workers. */
export async function announceOnce(
  client: Client,
  taskQueue: string,
  key: string,
  request: NotifyRequest,
): Promise<void> {
  await client.workflow
    .start<ElsewhereWorkflow>('quorateActivity', {
      taskQueue,
      workflowId: `quorate-notice/${key}`,
      workflowIdReusePolicy: 'REJECT_DUPLICATE',
      args: [
        { activity: 'quorate.notify', queue: taskQueue, input: toStoredJson(request), timeoutMs: 60_000 },
      ],
    })
    .catch((error: unknown) => {
      if (!(error instanceof WorkflowExecutionAlreadyStartedError)) throw error
    })
}
