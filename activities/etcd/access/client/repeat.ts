import { setTimeout as sleep } from 'node:timers/promises'
import type { AllTimeouts } from '../../../../dsl/inventory/timeouts.ts'
import { EtcdError, type EtcdErrorCode } from './errors.ts'

const transient: ReadonlySet<EtcdErrorCode> = new Set([
  'unreachable',
  'noAnswerInTime',
  'cancelled',
  'timedOut',
  'noLeader',
  'leaderChanged',
  'stopped',
  'tooManyRequests',
])

/** Checks whether a request failed for a reason that can pass. A change may have been applied nevertheless. */
export const isTransient = (error: unknown): error is EtcdError =>
  error instanceof EtcdError && transient.has(error.code)

interface Repeating {
  readonly timeouts: AllTimeouts
  readonly signal?: AbortSignal | undefined
  readonly mayPass: (error: unknown) => boolean
}

/** Repeats work that is safe to do twice. Throws the last error once it has been failing for `timeouts.stall`. */
export async function repeatPatiently<Result>(
  work: (isRepeated: boolean) => Promise<Result>,
  { timeouts, signal, mayPass }: Repeating,
): Promise<Result> {
  for (let [failures, endMs] = [0, Infinity]; ; failures++)
    try {
      return await work(failures > 0)
    } catch (error) {
      endMs = Math.min(endMs, Date.now() + timeouts.stall)
      if (signal?.aborted || !mayPass(error) || Date.now() >= endMs) throw error
      await sleep(Math.min(100 * 2 ** failures, timeouts.read), undefined, { signal })
    }
}
