import { WorkflowExecutionAlreadyStartedError } from '@temporalio/client'
import type { Json } from '../dsl/program/program.ts'
import { runOptionsKey } from '../dsl/program/run-options.ts'
import { parseStartTime } from '../dsl/program/start-time.ts'
import { messageOf } from '../dsl/util/text.ts'
import { Rejected } from './errors.ts'
import { defined, mapIn } from '../dsl/util/json.ts'
import type { PlanPin, RunMemo } from '../workflows/contract/run-api.ts'
import { proofOf, type TemporalConnection, requireWorker } from './connection.ts'
import { newRunId } from '../dsl/program/run-id.ts'
import { runIdOf } from './run-id.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'

export interface StartRequest {
  readonly runbook: string
  /** The runbook's inputs. The worker validates them. */
  readonly inputs: Readonly<Record<string, Json>>
  /** The cluster, for the run's ID and title. */
  readonly cluster?: string | undefined
  readonly by: string
  /** Has the run approved now, and starts it at this time. See `parseStartTime`. */
  readonly at?: string | undefined
  /** Waits in the queue while another run holds the cluster's lock. */
  readonly wait?: boolean | undefined
  /** The ID of a waiting run whose lock this run borrows, as a remedy. */
  readonly under?: string | undefined
  readonly reason?: string | undefined
  /** Set if the client is an AI assistant. */
  readonly via?: 'assistant' | undefined
  /** Measures the cluster's availability during the run. The default comes from the inventory. */
  readonly probe?: boolean | undefined
  /** Reports the state of the members during the run. */
  readonly watch?: boolean | undefined
  /** sha256 of the expected program, hex. The run is refused if the runbook has changed. */
  readonly hash?: string | undefined
  /** The plan to follow. The run refuses to start if anything has changed. */
  readonly plan?: PlanPin | undefined
  /** Guards that may be overridden, each with an approval. Requires a `reason`. */
  readonly override?: readonly string[]
  /** Idempotency key. Requests with the same key start only one run. */
  readonly key?: string | undefined
}

/** Throws `Rejected` if a time is given, and a run cannot be scheduled for it. */
export function requireStartTime(at: string | undefined, outcome = ' Nothing was started.'): void {
  try {
    if (at !== undefined) parseStartTime(at, Date.now())
  } catch (error) {
    throw new Rejected(`${messageOf(error)}${outcome}`)
  }
}

/** Starts a run and returns its ID. Throws `Unreachable` without starting anything if there is no worker. */
export async function startRun(connection: TemporalConnection, request: StartRequest): Promise<string> {
  requireStartTime(request.at)
  await requireWorker(connection)
  const { runbook, inputs, cluster, key, override = [], at, ...others } = request
  const memo: RunMemo = { wait: false, ...defined(others), ...(override.length > 0 && { override }) }
  const workflowId = key === undefined ? newRunId(runbook, cluster) : runIdOf(runbook, cluster, key)
  const proof = proofOf(connection, {
    id: workflowId,
    kind: 'run',
    runbook,
    inputs,
    by: request.by,
    override,
    at,
  })
  try {
    await connection.ask(() =>
      connection.client.workflow.start(runbook, {
        taskQueue: connection.taskQueue,
        workflowId,
        workflowIdReusePolicy: 'REJECT_DUPLICATE',
        // An older worker refuses an unknown option. It would ignore a memo, and start at once.
        args: [
          at === undefined ? inputs : { ...inputs, [runOptionsKey]: { ...mapIn(inputs[runOptionsKey]), at } },
        ],
        workflowTaskTimeout,
        memo: { ...memo, ...proof },
        staticSummary: cluster === undefined ? runbook : `${runbook} on ${cluster}`,
      }),
    )
  } catch (error) {
    if (key === undefined || !(error instanceof WorkflowExecutionAlreadyStartedError)) throw error
  }
  return workflowId
}
