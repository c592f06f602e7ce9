import type { Client } from '@temporalio/client'
import { markIfIncomplete } from '../../audit/collect/collect-run.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { readRecovery } from '../../audit/report/verified.ts'
import type { Recovery } from '../../views/recovery.ts'
import { currentExecution } from '../admission/execution.ts'

/** Returns the recovery figures of the calling run, or undefined if the audit log lacks some of its steps. */
export async function readOwnRecovery(
  client: Client,
  store: Archive,
  key: string,
): Promise<Recovery | undefined> {
  const { workflowId, runId } = currentExecution()
  await markIfIncomplete(client, store, workflowId, runId)
  return readRecovery(store, key)
}
