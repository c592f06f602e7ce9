import { ApplicationFailure } from '@temporalio/common'
import type { Json } from '../dsl/program/program.ts'
import type { RunMemo } from '../workflows/contract/run-api.ts'
import type { Plan, PlanRequest, PlanWorkflow } from '../workflows/contract/plan.ts'
import { proofOf, type TemporalConnection, requireWorker } from './connection.ts'
import { Rejected } from './errors.ts'
import { newRunId } from '../dsl/program/run-id.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'

export interface PlanOptions {
  readonly runbook: string
  /** The runbook's inputs. The worker validates them. */
  readonly inputs: Readonly<Record<string, Json>>
  readonly cluster?: string
  readonly by: string
}

/**
 * Has a worker create a plan, because only workers can reach the hosts, and waits for the result. Throws `Rejected` for
 * invalid inputs and `Unreachable` if there is no worker.
 */
export async function planRun(connection: TemporalConnection, options: PlanOptions): Promise<Plan> {
  const handle = await startPlan(connection, options)
  try {
    return await handle.result()
  } catch (error) {
    throw explained(error)
  }
}

/** Starts creating a plan without waiting for the result. */
export async function startPlan(
  connection: TemporalConnection,
  { runbook, inputs, cluster, by }: PlanOptions,
) {
  await requireWorker(connection)
  const type: PlanWorkflow = 'quoratePlan'
  const request: PlanRequest = { runbook, inputs }
  const id = newRunId(`plan-${runbook}`, cluster)
  const memo: RunMemo = { by, ...proofOf(connection, { id, kind: 'plan', runbook, inputs, by }) }
  return connection.ask(() =>
    connection.client.workflow.start<(request: PlanRequest) => Promise<Plan>>(type, {
      taskQueue: connection.taskQueue,
      workflowId: id,
      args: [request],
      workflowTaskTimeout,
      memo: { ...memo },
      staticSummary: `plan of ${runbook}${cluster === undefined ? '' : ` on ${cluster}`}`,
      workflowExecutionTimeout: '15m',
    }),
  )
}

/**
 * Returns the plan with this ID, or undefined if the ID belongs to a run. Throws `Rejected` if the plan is not ready.
 */
export async function planMade({ client, ask }: TemporalConnection, id: string): Promise<Plan | undefined> {
  const type: PlanWorkflow = 'quoratePlan'
  const handle = client.workflow.getHandle<() => Promise<Plan>>(id)
  const { type: found, status } = await ask(() => handle.describe())
  if (found !== type) return undefined
  if (status.name === 'RUNNING') throw new Rejected(`Plan ${id} is still being created.`)
  try {
    return await ask(() => handle.result())
  } catch (error) {
    throw explained(error)
  }
}

function explained(error: unknown): unknown {
  const cause: unknown =
    error instanceof Error && error.name === 'WorkflowFailedError' ? error.cause : undefined
  if (cause instanceof ApplicationFailure && cause.type === 'InputError') return new Rejected(cause.message)
  return cause instanceof Error ? new Error(`Planning failed: ${cause.message}`, { cause }) : error
}
