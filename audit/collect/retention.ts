import { durationText } from '../../dsl/util/duration.ts'
import { endedRuns, isSealed, type CollectorOptions } from './collector.ts'
import { fetchRunKey } from './fetch-run.ts'

export type RetentionOptions = Omit<CollectorOptions, 'seal' | 'clean'> & { readonly nowMs?: number }

/** Reports whether Temporal is about to delete runs that are not in the audit log. */
export interface RetentionStatus {
  /** How long the namespace retains a closed run. */
  readonly retentionMs: number
  /** The number of runs that are not in the audit log and have less than a quarter of the retention period left. */
  readonly endangered: number
  /** The run that Temporal will delete first, and when. */
  readonly first?: { readonly workflow: string; readonly forgottenMs: number }
  /** A message for the operator, if action is needed. */
  readonly warning?: string
}

/** Throws if Temporal or the store cannot be queried. */
export async function checkRetention(options: RetentionOptions): Promise<RetentionStatus> {
  const { client, namespace, taskQueue, store, nowMs = Date.now() } = options
  const { config } = await client.workflowService.describeNamespace({ namespace })
  const retentionMs = Number(config?.workflowExecutionRetentionTtl?.seconds ?? 0) * 1000
  const before = new Date(nowMs - retentionMs * (1 - leftShare)).toISOString()
  const query = `${endedRuns(taskQueue)} AND CloseTime <= "${before}"`
  let endangered = 0
  let first: RetentionStatus['first']
  for await (const { workflowId, runId, closeTime } of client.workflow.list({ query })) {
    if (await isSealed(store, await fetchRunKey(client, namespace, workflowId, runId))) continue
    endangered++
    const forgottenMs = (closeTime?.getTime() ?? 0) + retentionMs
    if (first === undefined || forgottenMs < first.forgottenMs) first = { workflow: workflowId, forgottenMs }
  }
  if (first === undefined) return { retentionMs, endangered }
  const left = Math.max(0, first.forgottenMs - nowMs)
  const others = endangered === 1 ? '' : ` (and ${endangered - 1} more later)`
  const warning = `Temporal deletes closed runs after ${durationText(retentionMs)}. It will delete ${first.workflow} in ${durationText(left)}${others}, but that run is not in the audit log yet. Start a worker that can reach the audit log, or run \`quorate audit collect\`.`
  return { retentionMs, endangered, first, warning }
}

const leftShare = 1 / 4
