import { ApplicationFailure, defaultPayloadConverter } from '@temporalio/common'
import type { RunMemo } from '../workflows/contract/run-api.ts'
import type { Plan, PlanRequest, PlanWorkflow } from '../workflows/contract/plan.ts'
import { proofOf, type TemporalConnection, requireWorker } from './connection.ts'
import { Rejected } from './errors.ts'
import { newRunId } from '../dsl/program/run-id.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'
import { waitForResult } from '../dsl/util/temporal-result.ts'
import { requireStartTime, type StartRequest } from './start-run.ts'
import { defined, type Json, mapIn } from '../dsl/util/json.ts'

const planWorkflow: PlanWorkflow = 'quoratePlan'
const planTimeoutMs = 15 * 60_000

export type PlanOptions = Pick<
  StartRequest,
  'runbook' | 'inputs' | 'cluster' | 'by' | 'reason' | 'via' | 'at'
>

/**
 * Has a worker create a plan, because only workers can reach the hosts, and waits for the result. Throws `Rejected` for
 * invalid inputs and `Unreachable` if there is no worker or Temporal stops responding.
 */
export async function planRun(connection: TemporalConnection, options: PlanOptions): Promise<Plan> {
  const handle = await startPlan(connection, options)
  return connection.ask(() => waitForResult(handle), planTimeoutMs + 60_000).catch(explain)
}

/** Starts creating a plan without waiting for the result. */
export async function startPlan(
  connection: TemporalConnection,
  { runbook, inputs, cluster, by, reason, via, at }: PlanOptions,
) {
  requireStartTime(at, '')
  await requireWorker(connection)
  const request: PlanRequest = { runbook, inputs }
  const id = newRunId(`plan-${runbook}`, cluster)
  const memo: RunMemo = {
    by,
    ...defined({ reason, via, at }),
    ...proofOf(connection, { id, kind: 'plan', runbook, inputs, by, at }),
  }
  return connection.ask(() =>
    connection.client.workflow.start<(request: PlanRequest) => Promise<Plan>>(planWorkflow, {
      taskQueue: connection.taskQueue,
      workflowId: id,
      args: [request],
      workflowTaskTimeout,
      memo: { ...memo },
      staticSummary: `plan of ${runbook}${cluster === undefined ? '' : ` on ${cluster}`}`,
      workflowExecutionTimeout: planTimeoutMs,
    }),
  )
}

/**
 * Returns the plan with this ID, or undefined if the ID belongs to a run. Throws `Rejected` if the plan is not ready.
 */
export async function planMade({ client, ask }: TemporalConnection, id: string): Promise<Plan | undefined> {
  const handle = client.workflow.getHandle<() => Promise<Plan>>(id)
  const { type, status } = await ask(() => handle.describe())
  if (type !== planWorkflow) return undefined
  if (status.name === 'RUNNING') throw new Rejected(`Plan ${id} is still being created.`)
  return ask(() => handle.result()).catch(explain)
}

/** Returns what a plan was asked for, also if it has failed. Returns undefined if the request was malformed. */
export async function readPlanRequest({ client, namespace, ask }: TemporalConnection, workflowId: string) {
  const { history } = await ask(() =>
    client.workflowService.getWorkflowExecutionHistory({
      namespace,
      execution: { workflowId },
      maximumPageSize: 1,
    }),
  )
  const payload = history?.events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads?.[0]
  const { runbook, inputs } = mapIn(payload && defaultPayloadConverter.fromPayload<Json>(payload))
  return typeof runbook === 'string' ? { runbook, inputs: mapIn(inputs) } : undefined
}

function explain(error: unknown): never {
  const cause: unknown =
    error instanceof Error && error.name === 'WorkflowFailedError' ? error.cause : undefined
  if (cause instanceof ApplicationFailure && cause.type === 'InputError') throw new Rejected(cause.message)
  throw cause instanceof Error ? new Error(`Planning failed: ${cause.message}`, { cause }) : error
}
