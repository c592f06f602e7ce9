import type { Client } from '@temporalio/client'
import { withoutHelpers } from '../../views/pages/run-page.ts'
import { thrownMessage } from '../record/failure.ts'
import type { Store } from '../record/store.ts'
import { collectRun, markIfIncomplete, type Redactor } from './collect-run.ts'
import { fetchRunKey } from './fetch-run.ts'
import { createListWindow } from './list-window.ts'

export interface CollectorOptions {
  readonly client: Client
  readonly namespace: string
  readonly taskQueue: string
  readonly store: Store
  /** Seals a run. Does nothing if the run is already sealed. */
  readonly seal: (run: string) => Promise<void>
  /** Redacts the worker's secrets, which a run may have printed. */
  readonly clean: Redactor
}

/** The result of one collection pass. */
export interface Collected {
  /** Workflow IDs of the runs that this pass recorded and sealed. */
  readonly runs: readonly string[]
  /** The runs that could not be recorded, with the reason. */
  readonly failed: readonly { readonly workflow: string; readonly why: string }[]
}

export type Collector = ReturnType<typeof createCollector>

export function createCollector(options: CollectorOptions) {
  const { client, namespace, taskQueue, store, seal, clean } = options
  /** Closed executions that are already in the audit log, keyed by run ID. */
  const collected = new Map<string, { readonly run: string; readonly closedMs: number }>()
  let window = createListWindow()
  let hasCheckedActiveRuns = false
  /** The audit log has lost runs that it had, so the next pass starts over. */
  const startOver = (): void => {
    collected.clear()
    window = createListWindow()
    hasCheckedActiveRuns = false
  }
  const checkActiveRuns = async (signal: AbortSignal | undefined) => {
    const failed: { workflow: string; why: string }[] = []
    const query = `${runsOn(taskQueue)} AND ExecutionStatus = "Running"`
    for await (const { workflowId, runId } of client.workflow.list({ query })) {
      signal?.throwIfAborted()
      await markIfIncomplete(client, store, workflowId, runId).catch((error: unknown) =>
        failed.push({ workflow: workflowId, why: thrownMessage(error) }),
      )
    }
    hasCheckedActiveRuns = failed.length === 0
    return failed
  }
  return {
    /**
     * Records the runs that finished since the last pass and are not yet in the audit log. The first pass covers all runs
     * that Temporal still retains, and marks the active runs that lack steps. A run is recorded regardless of how
     * it finished and whether the store was reachable at the time. Several processes can collect concurrently. Throws if
     * Temporal cannot be queried.
     */
    async pass(signal?: AbortSignal): Promise<Collected> {
      const { sinceMs, end } = window.begin()
      const runs: string[] = []
      const failed = hasCheckedActiveRuns ? [] : await checkActiveRuns(signal)
      let newestMs = 0
      let oldestFailedMs = Infinity
      for await (const info of client.workflow.list({ query: endedSince(taskQueue, sinceMs) })) {
        signal?.throwIfAborted()
        const { workflowId, runId } = info
        const closedMs = info.closeTime?.getTime() ?? 0
        newestMs = Math.max(newestMs, closedMs)
        const known = collected.get(runId)
        try {
          if (known && !(await isSealed(store, known.run))) {
            startOver()
            return { runs, failed }
          }
          // A worker can still write events after its run was terminated, so seal those events too.
          if (known) await seal(known.run)
          else {
            const run = await fetchRunKey(client, namespace, workflowId, runId)
            const isNew = !(await isSealed(store, run))
            if (isNew) await collectRun(client, store, workflowId, runId, clean)
            await seal(run)
            collected.set(runId, { run, closedMs })
            if (isNew) runs.push(workflowId)
          }
        } catch (error) {
          failed.push({ workflow: workflowId, why: thrownMessage(error) })
          oldestFailedMs = Math.min(oldestFailedMs, closedMs)
        }
      }
      const earliestMs = end({ newestMs, oldestFailedMs })
      for (const [runId, { closedMs }] of collected) if (closedMs < earliestMs) collected.delete(runId)
      return { runs, failed }
    },
  }
}

const endedSince = (taskQueue: string, sinceMs: number): string =>
  `${endedRuns(taskQueue)}${sinceMs === 0 ? '' : ` AND CloseTime >= "${new Date(sinceMs).toISOString()}"`}`

const runsOn = (taskQueue: string): string => `TaskQueue = ${JSON.stringify(taskQueue)} AND ${withoutHelpers}`

/** Returns the Temporal query for finished runs and plans. It excludes locks and executions that continued as new. */
export const endedRuns = (taskQueue: string): string =>
  `${runsOn(taskQueue)} AND ExecutionStatus != "Running" AND ExecutionStatus != "ContinuedAsNew"`

/**
 * Checks whether the complete run was written to the audit log, even if the run has since been removed. A run is sealed
 * only after its history has been copied.
 */
export async function isSealed(store: Store, run: string): Promise<boolean> {
  for await (const { checkpoint } of store.checkpoints(run))
    if (checkpoint.kind === 'sealed' || checkpoint.kind === 'removed') return true
  return false
}
