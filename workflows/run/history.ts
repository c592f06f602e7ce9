import { defaultPayloadConverter } from '@temporalio/common'
import { workflowInfo } from '@temporalio/workflow'
import { memoOf } from './run-memo.ts'

/**
 * The event count at which a run continues as new. It is well below the server's limits of 51,200 events and 50 MiB, so
 * that there is always space for a rollback.
 */
const longEvents = 8000
const fullEvents = 40_000
const fullBytes = 40 * 2 ** 20

/** The event count at which the server suggests continuing as new (`limit.historyCount.suggestContinueAsNew`). */
const suggestedEvents = 4096

/**
 * True if the run should continue as new. A run started from the Temporal UI has a task timeout shorter than
 * `wantedTimeoutMs`. Such a run continues as new earlier, while a replay still fits in the shorter timeout, and gets
 * the full timeout from then on.
 */
export function historyIsLong(wantedTimeoutMs = 0): boolean {
  const { historyLength, continueAsNewSuggested, taskTimeoutMs } = workflowInfo()
  const most =
    taskTimeoutMs < wantedTimeoutMs ? (suggestedEvents * taskTimeoutMs) / wantedTimeoutMs : longEvents
  return continueAsNewSuggested || historyLength > (memoOf().continueAfterEvents ?? most)
}

/** True if the remaining history capacity must be reserved for a rollback. */
export function historyIsFull(): boolean {
  const { historyLength, historySize } = workflowInfo()
  return historySize > fullBytes || historyLength > (memoOf().fullAfterEvents ?? fullEvents)
}

/**
 * The server terminates a run that continues as new with more than 2 MiB (`limit.blobSize.error` in
 * https://github.com/temporalio/temporal/blob/main/common/dynamicconfig/constants.go). The headroom is for the
 * availability measurements, which are added later.
 */
const mostBytes = 2 * 2 ** 20 - 16 * 2 ** 10

/** True if these values are small enough to pass to a new execution. */
export function canBeHandedOver(...values: readonly unknown[]): boolean {
  const sizes = values.map((value) => defaultPayloadConverter.toPayload(value).data?.length ?? 0)
  return sizes.reduce((sum, size) => sum + size, 0) <= mostBytes
}
