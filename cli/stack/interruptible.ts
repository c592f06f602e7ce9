import { unlessAborted } from '../../activities/common/unless-aborted.ts'

/** Rejects when the signal aborts. The work itself continues until the process exits. */
export const rejectOnAbort = <Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> =>
  unlessAborted(work, signal, () => new Error('Interrupted.'))
