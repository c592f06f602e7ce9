import { proxyActivities } from '@temporalio/workflow'

type ChangeActivities = { readonly 'quorate.changes': (cluster: string) => Promise<void> }

/**
 * Keeps one worker at the continuous backup of a cluster, and gives it to another when that one dies. The place where it
 * goes on is in the backup itself, so the history never grows. Ends when the inventory has no continuous backup.
 */
export async function quorateContinuousBackup(cluster: string, heartbeatTimeoutMs: number): Promise<void> {
  await proxyActivities<ChangeActivities>({
    summary: `store the changes of ${cluster}`,
    startToCloseTimeout: '20d',
    heartbeatTimeout: heartbeatTimeoutMs,
    retry: { initialInterval: '200ms', backoffCoefficient: 1.2, maximumInterval: '1s' },
  })['quorate.changes'](cluster)
}
