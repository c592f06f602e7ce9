import { ActivityFailure } from '@temporalio/common'
import { ActivityCancellationType, isCancellation, scheduleActivity } from '@temporalio/workflow'
import type { CommandsRequest, UnmetPrecondition } from '../contract/ports.ts'
import type { PreflightRequest } from '../contract/preflight.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import { stepFailure } from './activity-failure.ts'
import { canBeHandedOver } from './history.ts'
import { waitsAtStart } from './process-activities.ts'

const summary = 'check all preconditions'

/** Checks the preconditions of a program's changes. A check that cannot be run counts as an unmet precondition. */
export async function runPreflight(
  { program, inputs, by, inventory, lock, heartbeatTimeoutMs, hasWindows, windowsAtMs }: LoadedRun,
  progress: Pick<PreflightRequest, 'run' | 'startedAt' | 'ended' | 'optionalToo'>,
): Promise<readonly UnmetPrecondition[]> {
  const windows = hasWindows && !waitsAtStart() ? { atMs: windowsAtMs } : undefined
  const request: PreflightRequest = { ...progress, program, inputs, by, inventory, lock, windows }
  // Without the outputs, the worker repeats the reads.
  const sent = canBeHandedOver(request) ? request : { ...request, ended: {} }
  try {
    return await scheduleActivity<readonly UnmetPrecondition[]>('quorate.preflight', [sent], {
      summary,
      startToCloseTimeout: '1h',
      heartbeatTimeout: heartbeatTimeoutMs,
      cancellationType: ActivityCancellationType.TRY_CANCEL,
      retry: { initialInterval: 200, maximumInterval: 10_000, maximumAttempts: 10 },
    })
  } catch (error) {
    if (!(error instanceof ActivityFailure) || isCancellation(error)) throw error
    const why = `Could not determine whether the hosts are ready: ${stepFailure(error, true).message}`
    return [{ step: '', summary, why, optional: false }]
  }
}

/** Plans the commands in a message. The message is waiting, so a slow check is abandoned. */
export async function runCommandCheck(request: CommandsRequest): Promise<string> {
  try {
    return await scheduleActivity<string>('quorate.commands', [request], {
      summary: 'check the suggested command',
      scheduleToCloseTimeout: '1m',
      retry: { maximumAttempts: 1 },
    })
  } catch (error) {
    if (!(error instanceof ActivityFailure) || isCancellation(error)) throw error
    return 'Could not check whether the suggested command would be accepted.'
  }
}
