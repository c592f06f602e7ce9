import { type Client, WorkflowExecutionAlreadyStartedError } from '@temporalio/client'
import { defaultPayloadConverter } from '@temporalio/common'
import { z } from 'zod'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { continuousBackupId } from '../../workflows/contract/continuous-backup.ts'
import type { RunMemo } from '../../workflows/contract/run-api.ts'
import { ticketOf } from '../admission/identify.ts'
import { describeWorkflow } from '../locks/describe.ts'
import { ownLocks, readStatus } from '../locks/holder.ts'
import type { WorkerParts } from '../parts.ts'
import { keepRepeating } from '../repeat.ts'
import type { CompleteUntilTimes } from '../../activities/engine/action/background.ts'
import { systemOf } from '../../dsl/systems.ts'
import { own } from '../../dsl/util/json.ts'
import { pluginOf } from '../../activities/environment.ts'

/** Starts and monitors the continuous backup workflows. */

/** Returns the clusters whose backups a worker looks after. */
export const watchedClusters = (clusters: readonly Cluster[]): readonly string[] =>
  clusters
    .filter((cluster) => cluster.backup?.continuous ?? pluginOf(cluster)?.keepBackups)
    .map(({ name }) => name)

const startEveryMs = 60_000

/**
 * Starts a workflow for each cluster that can have backups, and restarts it if it is terminated. `isRunning`
 * returns true if this worker is running the cluster's backup, which implies that its workflow exists.
 */
export function keepContinuousBackups(parts: WorkerParts, isRunning: (cluster: string) => boolean) {
  const { client, taskQueue, heartbeatTimeoutMs, environment, say } = parts
  let [started, startedMs] = ['', 0]
  const start = async (signal: AbortSignal): Promise<void> => {
    const wanted = watchedClusters(Object.values((await environment.inventory()).clusters))
    if (wanted.join() === started && Date.now() - startedMs <= startEveryMs) return
    for (const cluster of wanted.filter((name) => !isRunning(name)))
      await client.withAbortSignal(AbortSignal.any([signal]), () =>
        client.workflow.start('quorateContinuousBackup', {
          workflowId: continuousBackupId(cluster),
          workflowIdConflictPolicy: 'USE_EXISTING',
          taskQueue,
          // etcd's history retains the changes until another worker takes over.
          args: [cluster, 3 * heartbeatTimeoutMs],
        }),
      )
    started = wanted.join()
    startedMs = Date.now()
  }
  return keepRepeating(5000, start, (why) => say(`Cannot start continuous backups: ${why}`))
}

/** Starts a backup. Returns false if another run is working on the cluster. */
export async function startSnapshot(
  { client, gate, taskQueue, environment }: WorkerParts,
  cluster: string,
  reason: string,
): Promise<boolean> {
  const holder = await ownLocks(client, taskQueue).holder(cluster)
  if (holder && !(await readStatus(client, holder))?.idle) return false
  const { backup: runbook = '' } = systemOf(own((await environment.inventory()).clusters, cluster)).runbooks
  const memo: RunMemo = { by: 'continuous backup', reason, wait: true, proof: { ticket: true } }
  try {
    // The ID changes once a minute, so two workers start only one run. Its suffix mimics that of a scheduled run.
    const workflowId = `${runbook}-${cluster}-${new Date().toISOString().slice(0, 16)}:00Z`
    await gate.issueTicket(ticketOf(workflowId, runbook, { cluster }))
    await client.workflow.start(runbook, {
      workflowId,
      taskQueue,
      args: [{ cluster }],
      memo: { ...memo },
    })
    return true
  } catch (error) {
    if (error instanceof WorkflowExecutionAlreadyStartedError) return false
    throw error
  }
}

/** Reads the last progress reported for a cluster's continuous backup. Empty if no worker has reported any. */
export async function readWholeTimes(client: Client, cluster: string): Promise<CompleteUntilTimes> {
  const found = await describeWorkflow(client, continuousBackupId(cluster))
  const [payload] = found?.raw.pendingActivities?.[0]?.heartbeatDetails?.payloads ?? []
  return timesIn(payload && defaultPayloadConverter.fromPayload(payload))
}

/** Parses the heartbeat details of a continuous backup. Empty if they are missing or invalid. */
export const timesIn = (details: unknown): CompleteUntilTimes =>
  z.record(z.string(), z.number()).safeParse(details).data ?? {}
