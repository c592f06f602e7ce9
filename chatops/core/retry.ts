import { setTimeout as sleep } from 'node:timers/promises'
import { Unavailable } from './platform.ts'

export interface RetryOptions {
  readonly signal: AbortSignal
  /** Called with a log line before the first retry. */
  readonly log: (line: string) => void
  /** Called after each attempt that found the platform unavailable. */
  readonly onUnavailable?: () => void
}

/**
 * Retries a request until the platform is available, using the delay that the platform requests or else exponential
 * backoff. Throws on any error other than `Unavailable`, and when the signal aborts.
 */
export async function retryWhileUnavailable<Result>(
  { signal, log, onUnavailable }: RetryOptions,
  request: () => Promise<Result>,
): Promise<Result> {
  for (let delayMs = FIRST_DELAY_MS; ; delayMs = Math.min(LONGEST_DELAY_MS, delayMs * 2)) {
    signal.throwIfAborted()
    try {
      return await request()
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error
      onUnavailable?.()
      if (delayMs === FIRST_DELAY_MS) log(`${error.message} Retrying until it succeeds.`)
      await sleep(Math.max(FIRST_DELAY_MS, error.retryAfterMs ?? delayMs), undefined, { signal })
    }
  }
}

const FIRST_DELAY_MS = 250
const LONGEST_DELAY_MS = 15_000
