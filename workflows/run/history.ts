import { defaultPayloadConverter } from '@temporalio/common'
import { workflowInfo } from '@temporalio/workflow'
import { memoOf } from './run-memo.ts'

/** Far below the server's limits of 51,200 events and 50 MiB, so that a rollback always fits in. */
const longEvents = 8000
const fullEvents = 40_000
const fullBytes = 40 * 2 ** 20

/** The server suggests to continue as new from here on (`limit.historyCount.suggestContinueAsNew`). */
const suggestedEvents = 4096

/**
 * True if the run should continue as new. A start in the Temporal UI gives tasks less time than `wantedTimeoutMs`. Such a
 * run continues sooner, while that time is still enough for a replay, and has the wanted time from then on.
 */
export function historyIsLong(wantedTimeoutMs = 0): boolean {
  const { historyLength, continueAsNewSuggested, taskTimeoutMs } = workflowInfo()
  const most =
    taskTimeoutMs < wantedTimeoutMs ? (suggestedEvents * taskTimeoutMs) / wantedTimeoutMs : longEvents
  return continueAsNewSuggested || historyLength > (memoOf().continueAfterEvents ?? most)
}

/** True if the remaining room is needed for a rollback. */
export function historyIsFull(): boolean {
  const { historyLength, historySize } = workflowInfo()
  return historySize > fullBytes || historyLength > (memoOf().fullAfterEvents ?? fullEvents)
}

/**
 * The server ends a run that continues as new with more than 2 MiB (`limit.blobSize.error` in
 * https://github.com/temporalio/temporal/blob/main/common/dynamicconfig/constants.go). The rest is for the measured
 * availability, which is added later.
 */
const mostBytes = 2 * 2 ** 20 - 16 * 2 ** 10

/** True if these values are small enough for a new execution. */
export function canBeHandedOver(...values: readonly unknown[]): boolean {
  const sizes = values.map((value) => defaultPayloadConverter.toPayload(value).data?.length ?? 0)
  return sizes.reduce((sum, size) => sum + size, 0) <= mostBytes
}
