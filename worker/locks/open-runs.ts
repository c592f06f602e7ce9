import type { Client, WorkflowExecutionInfo } from '@temporalio/client'
import { defineSearchAttributeKey, SearchAttributeType } from '@temporalio/common'
import { withoutHelpers } from '../../views/pages/run-page.ts'
import type { RunStatus } from '../../workflows/contract/run-api.ts'
import { answerWithin } from '../monitoring/answer-within.ts'

/** An open run. What it has not said yet is `unknown`, because anybody can start a workflow under any name. */
export interface OpenRunSeen {
  readonly runbook: string
  /** "" if it has none. */
  readonly cluster: string
  readonly state: string
  /** Since when it waits for a person. */
  readonly waitsSinceMs?: number
}

/** Lists the open runs of all workers on a task queue. Throws if Temporal does not answer. */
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

function asListed({ typedSearchAttributes: attributes }: WorkflowExecutionInfo): OpenRunSeen {
  const get = (name: string) => attributes.get(defineSearchAttributeKey(name, SearchAttributeType.KEYWORD))
  return {
    runbook: get('QuorateRunbook') ?? 'unknown',
    cluster: get('QuorateCluster') ?? '',
    state: get('QuorateState') ?? 'unknown',
  }
}

async function asAnswered(client: Client, { workflowId }: WorkflowExecutionInfo): Promise<OpenRunSeen> {
  const { run, view } = await answerWithin(2000, () =>
    client.workflow.getHandle(workflowId).query<RunStatus>('status'),
  )
  return {
    runbook: run.hash === '' ? 'unknown' : run.runbook,
    cluster: run.cluster ?? '',
    state: view.phase,
    ...(view.waiting && { waitsSinceMs: view.waiting.sinceMs }),
  }
}
