import { type Client, WorkflowNotFoundError } from '@temporalio/client'

/** Describes a workflow. Returns undefined if the server does not have it. */
export async function describeWorkflow(client: Client, id: string, runId?: string) {
  try {
    return await client.workflow.getHandle(id, runId).describe()
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return undefined
    throw error
  }
}

/** Describes a run if it is active. A run that continued as new has several executions but counts as one run. */
export async function describeActiveRun(client: Client, id: string, key: string) {
  const found = await describeWorkflow(client, id)
  const isActive = found?.status.name === 'RUNNING' && found.raw.workflowExecutionInfo?.firstRunId === key
  return isActive ? found : undefined
}
