import { proxyActivities } from '@temporalio/workflow'

type ChangeActivities = { readonly 'quorate.changes': (cluster: string) => Promise<void> }

/**
 * Keeps the watch over a cluster's backups, and its continuous backup, running on one worker, and reassigns it if that worker dies. The resume position
 * is stored in the backup itself, so the workflow history never grows. Finishes when the cluster is removed from the
 * inventory.
 */
export async function quorateContinuousBackup(cluster: string, heartbeatTimeoutMs: number): Promise<void> {
  await proxyActivities<ChangeActivities>({
    summary: `store the changes of ${cluster}`,
    startToCloseTimeout: '20d',
    heartbeatTimeout: heartbeatTimeoutMs,
    retry: { initialInterval: '200ms', backoffCoefficient: 1.2, maximumInterval: '1s' },
  })['quorate.changes'](cluster)
}
