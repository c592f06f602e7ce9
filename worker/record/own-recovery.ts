import type { Client } from '@temporalio/client'
import { markIfIncomplete } from '../../audit/collect/collect-run.ts'
import type { Store } from '../../audit/record/store.ts'
import { readRecovery } from '../../audit/report/build.ts'
import type { Recovery } from '../../views/recovery.ts'
import { currentExecution } from '../admission/execution.ts'

/** Returns the recovery figures of the calling run, or undefined if the audit log lacks some of its steps. */
export async function readOwnRecovery(
  client: Client,
  store: Store,
  key: string,
): Promise<Recovery | undefined> {
  const { workflowId, runId } = currentExecution()
  await markIfIncomplete(client, store, workflowId, runId)
  return readRecovery(store, key)
}
