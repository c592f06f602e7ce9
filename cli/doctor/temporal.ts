import { isGrpcServiceError, WorkflowNotFoundError } from '@temporalio/client'
import { packageVersion } from '../../activities/common/package-root.ts'
import { freshPollers, type TemporalConnection } from '../../client/connection.ts'
import { isWorkerRunning } from '../../client/is-alive.ts'
import { catalogueId, withoutHelpers } from '../../views/pages/run-page.ts'
import { durationText } from '../../dsl/util/duration.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { versionOfWorker, hasOldRules, mixedWorkersText } from '../../dsl/util/worker-identity.ts'
import { attributesQuery, commandFor } from '../../worker/monitoring/search-attributes.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'

/** gRPC status codes. */
const [invalidArgument, notFound] = [3, 5]
const hasCode = (error: unknown, code: number): boolean =>
  isGrpcServiceError(error) && Object.is(error.code, code)

export async function checkTemporal(connection: TemporalConnection): Promise<readonly DoctorFinding[]> {
  const { ok, warning, problem, unknown } = findingsOf('temporal')
  const { address, namespace } = connection
  const service = connection.client.workflowService
  let kept: string
  try {
    const { config } = await connection.ask(() => service.describeNamespace({ namespace }))
    kept = durationText(Number(config?.workflowExecutionRetentionTtl?.seconds ?? 0) * 1000)
  } catch (error) {
    return [
      hasCode(error, notFound)
        ? problem(
            `Temporal at ${address} has no namespace "${namespace}".`,
            'Fix TEMPORAL_NAMESPACE, or create the namespace with `temporal operator namespace create`.',
          )
        : problem(
            `Cannot read namespace "${namespace}" from Temporal at ${address}: ${messageOf(error)}`,
            'Check TEMPORAL_NAMESPACE and the permissions of TEMPORAL_API_KEY or the client certificate.',
          ),
    ]
  }
  const checkAttributes = async () => {
    try {
      await connection.ask(() => service.countWorkflowExecutions({ namespace, query: attributesQuery }))
      return []
    } catch (error) {
      if (!hasCode(error, invalidArgument)) throw error
    }
    const stuck = await findStuckRuns(connection)
    const next = `Start a worker, or run: ${commandFor(namespace, address)}`
    return stuck.length === 0
      ? warning('Search attributes are missing, so runs cannot be searched by cluster or state.', next)
      : problem(`Search attributes are missing, and these runs cannot continue: ${stuck.join(', ')}.`, next)
  }
  const attributes = await checkAttributes().catch((error: unknown) =>
    unknown(`Cannot list runs: ${messageOf(error)}`, "Check the server's log for visibility store errors."),
  )
  return [
    ok(`Temporal is reachable at ${address}. Namespace "${namespace}" retains finished runs for ${kept}.`),
    attributes,
  ].flat()
}

/** Returns those of the 100 newest open runs whose workflow task keeps failing, as it does if it sets a lost attribute. */
async function findStuckRuns(connection: TemporalConnection): Promise<readonly string[]> {
  const { client, namespace, taskQueue } = connection
  const service = client.workflowService
  const query = `TaskQueue = "${taskQueue}" AND ${withoutHelpers} AND ExecutionStatus = "Running"`
  const { executions } = await connection.ask(() =>
    service.listWorkflowExecutions({ namespace, query, pageSize: 100 }),
  )
  const stuck = executions.map(async ({ execution = null }) => {
    const { pendingWorkflowTask } = await connection.ask(() =>
      service.describeWorkflowExecution({ namespace, execution }),
    )
    return (pendingWorkflowTask?.attempt ?? 0) > 1 ? [execution?.workflowId ?? ''] : []
  })
  return (await Promise.all(stuck)).flat()
}

export async function checkWorkers(connection: TemporalConnection): Promise<readonly DoctorFinding[]> {
  const workers = await freshPollers(connection)
  if (workers.length === 0 || (await isAnswered(connection)))
    return judgeWorkers(workers, connection.taskQueue, packageVersion())
  return [
    findingsOf('workers').problem(
      `No worker responded within ${answerMs / 1000} s, although ${workers.join(', ')} polled within the last 75 s.`,
      'Start one with `quorate worker`, or check the logs of the listed workers.',
    ),
  ]
}

const answerMs = 10_000

/**
 * Checks that a worker is alive by querying its catalogue workflow, which only a worker can answer. Temporal keeps
 * listing a worker for minutes after it exits.
 */
async function isAnswered({ client, taskQueue }: TemporalConnection): Promise<boolean> {
  const ask = () => client.workflow.getHandle(catalogueId(taskQueue)).query('__temporal_workflow_metadata')
  try {
    await client.withDeadline(Date.now() + answerMs, ask)
    return true
  } catch (error) {
    // A worker that has just started has no catalogue yet.
    return error instanceof WorkflowNotFoundError
  }
}

export function judgeWorkers(
  identities: readonly string[],
  queue: string,
  own: string,
): readonly DoctorFinding[] {
  const { ok, warning, problem } = findingsOf('workers')
  if (identities.length === 0)
    return [
      problem(
        `No worker is polling the task queue "${queue}".`,
        'Start one with `quorate worker`, or fix QUORATE_TASK_QUEUE.',
      ),
    ]
  return identities.toSorted().map((identity) => {
    const polled = `${identity} polled "${queue}" within the last 75 s`
    if (versionOfWorker(identity) === own) return ok(`${polled}.`)
    if (isWorkerRunning(identity) === false) return ok(`${polled}, and has exited.`)
    if (hasOldRules(identity)) return problem(`${polled}.`, mixedWorkersText([identity], queue))
    return warning(
      `${polled}, but its version differs from this CLI (${own}).`,
      'Use the same version for all workers and CLIs.',
    )
  })
}
