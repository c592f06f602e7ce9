import type { FleetRequest, RunMemo } from '../workflows/contract/run-api.ts'
import { proofOf, type TemporalConnection, requireWorker } from './connection.ts'
import { newRunId } from '../dsl/program/run-id.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'

/**
 * Starts a fleet run and returns its ID. It can be watched, paused and cancelled like any run. Throws `Unreachable`.
 */
export async function startFleet(
  connection: TemporalConnection,
  request: FleetRequest,
  memo: RunMemo & { readonly by: string },
): Promise<string> {
  await requireWorker(connection)
  const { runbook, clusters } = request
  const id = newRunId(`${runbook}-fleet`, undefined)
  const proof = proofOf(connection, { id, kind: 'fleet', runbook: '', inputs: { ...request }, by: memo.by })
  const handle = await connection.ask(() =>
    connection.client.workflow.start('quorateFleet', {
      taskQueue: connection.taskQueue,
      workflowId: id,
      args: [request],
      workflowTaskTimeout,
      memo: { ...memo, ...proof },
      staticSummary: `${runbook} on ${[clusters].flat().join(', ')}`,
    }),
  )
  return handle.workflowId
}
