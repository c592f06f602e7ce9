import type { FleetRequest, RunMemo } from '../workflows/contract/run-api.ts'
import { type TemporalConnection, requireWorker } from './connection.ts'
import { newRunId } from '../dsl/program/run-id.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'

/** Starts a fleet and returns its ID. People watch, pause and cancel it like a run. Throws `Unreachable`. */
export async function startFleet(
  connection: TemporalConnection,
  request: FleetRequest,
  memo: RunMemo,
): Promise<string> {
  await requireWorker(connection)
  const { runbook, clusters } = request
  const handle = await connection.ask(() =>
    connection.client.workflow.start('quorateFleet', {
      taskQueue: connection.taskQueue,
      workflowId: newRunId(`${runbook}-fleet`, undefined),
      args: [request],
      workflowTaskTimeout,
      memo: { ...memo },
      staticSummary: `${runbook} on ${[clusters].flat().join(', ')}`,
    }),
  )
  return handle.workflowId
}
