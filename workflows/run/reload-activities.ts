import { ActivityFailure } from '@temporalio/common'
import { CancellationScope, proxyActivities } from '@temporalio/workflow'
import { messageOf } from '../../dsl/util/text.ts'
import type { PreparedReload, ReloadAdoption, ReloadRequest } from '../contract/run-api.ts'
import { canBeHandedOver } from './history.ts'
import { packed } from './packed.ts'

type Activities = {
  readonly 'quorate.reload': (request: ReloadRequest | Uint8Array) => Promise<PreparedReload>
  readonly 'quorate.adopt': (request: ReloadAdoption) => Promise<void>
}

const { 'quorate.reload': prepare } = proxyActivities<Activities>({
  summary: 'read the runbook again and compare it',
  startToCloseTimeout: '2m',
  retry: { initialInterval: '300ms', maximumAttempts: 3 },
})

// The run must learn whether the audit log has the new program, so this has no limit on attempts.
const { 'quorate.adopt': adopt } = proxyActivities<Activities>({
  summary: 'record the corrected runbook',
  startToCloseTimeout: '30s',
  retry: { initialInterval: '500ms', maximumInterval: '10s' },
})

/** Has a worker compare the run with its runbook. Returns the reason if the run cannot go on with it. */
export async function compareWithRunbook(request: ReloadRequest): Promise<PreparedReload | string> {
  const sent = packed(request)
  if (!canBeHandedOver(sent)) return 'The results of this run exceed the 2 MiB that Temporal can hand over.'
  return CancellationScope.nonCancellable(() => prepare(sent)).catch(reasonOf)
}

/** Returns the reason if the worker refuses. */
export const recordReload = (request: ReloadAdoption): Promise<string | undefined> =>
  adopt(request).then(() => undefined, reasonOf)

function reasonOf(error: unknown): string {
  if (error instanceof ActivityFailure) return messageOf(error.cause)
  throw error
}
