import type { Client, WorkflowExecutionInfo } from '@temporalio/client'
import { defineSearchAttributeKey, SearchAttributeType } from '@temporalio/common'
import { withoutHelpers } from '../../views/pages/run-page.ts'
import type { RunStatus } from '../../workflows/contract/run-api.ts'
import { withResponseTimeout } from '../monitoring/answer-within.ts'

/** An active run. Anyone can start a workflow under any name, so fields may be unreported. Those are `unknown`. */
export interface OpenRunSeen {
  readonly id?: string
  readonly runbook: string
  /** Empty if the run has no cluster. */
  readonly cluster: string
  readonly state: string
  /** When the run started waiting for a decision. */
  readonly waitsSinceMs?: number
}

/** Lists the active runs of all workers on a task queue. Throws if Temporal does not respond. */
export async function readOpenRuns(client: Client, taskQueue: string): Promise<readonly OpenRunSeen[]> {
  const query = `TaskQueue = "${taskQueue}" AND ${withoutHelpers} AND WorkflowType != "quoratePlan" AND ExecutionStatus = "Running"`
  const runs: Promise<OpenRunSeen>[] = []
  let asked = 0
  for await (const info of client.workflow.list({ query })) {
    const listed = asListed(info)
    const asks = (listed.state === 'waiting' || listed.state === 'unknown') && asked++ < mostAsked
    runs.push(asks ? asAnswered(client, info).catch(() => listed) : Promise.resolve(listed))
    if (runs.length === mostListed) break
  }
  return Promise.all(runs)
}

const mostListed = 10_000
const mostAsked = 100

function asListed({ typedSearchAttributes: attributes, workflowId: id }: WorkflowExecutionInfo): OpenRunSeen {
  const get = (name: string) => attributes.get(defineSearchAttributeKey(name, SearchAttributeType.KEYWORD))
  return {
    id,
    runbook: get('QuorateRunbook') ?? 'unknown',
    cluster: get('QuorateCluster') ?? '',
    state: get('QuorateState') ?? 'unknown',
  }
}

async function asAnswered(client: Client, { workflowId }: WorkflowExecutionInfo): Promise<OpenRunSeen> {
  const { run, view } = await withResponseTimeout(2000, () =>
    client.workflow.getHandle(workflowId).query<RunStatus>('status'),
  )
  return {
    id: workflowId,
    runbook: run.hash === '' ? 'unknown' : run.runbook,
    cluster: run.cluster ?? '',
    state: view.phase,
    ...(view.waiting && { waitsSinceMs: view.waiting.sinceMs }),
  }
}
