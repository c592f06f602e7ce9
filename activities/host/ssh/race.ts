import type { Duplex } from 'node:stream'
import { messageOf } from '../../../dsl/util/text.ts'
import type { Dialled } from './relay.ts'

/** How a member is reached: directly from the worker, by SSH TCP forwarding, or through a relay command on its host. */
export type Route = 'direct' | 'forwarding' | 'relay'

/** An open connection. The owner must destroy it. */
export interface Reached {
  readonly route: Route
  readonly stream: Duplex
}

export interface Unreached {
  /** `refused` only if the member's own host reports that nothing is listening. */
  readonly silence: 'refused' | 'unknown'
  readonly why: string
}

/** One attempt to connect. The signal aborts when the race is over. */
export type Contender = (signal: AbortSignal) => Promise<Reached | Unreached>

interface Rules {
  /** The delay before the next contender starts, unless the previous one fails sooner. */
  readonly leadMs: number
  readonly timeoutMs: number
  /** Called once when the timeout expires. If it returns true, the timeout restarts. */
  readonly extend?: () => Promise<boolean>
}

/**
 * Races connection attempts, as in RFC 8305. Returns the first connection or the first `refused`; otherwise the first
 * contender's failure. Only connections are raced, never requests, so nothing is sent twice.
 */
export function firstReached(
  contenders: readonly Contender[],
  { leadMs, timeoutMs, extend }: Rules,
): Promise<Reached | Unreached> {
  return new Promise((resolve) => {
    const over = new AbortController()
    const failures: Unreached[] = []
    let [started, failed] = [0, 0]
    let lead: NodeJS.Timeout | undefined
    const end = (result: Reached | Unreached): void => {
      if (over.signal.aborted) return void ('stream' in result && result.stream.destroy())
      clearTimeout(lead)
      clearTimeout(limit)
      resolve(result)
      over.abort()
    }
    const giveUp = () => end(failures[0] ?? { silence: 'unknown', why: 'timed out' })
    const startNext = (): void => {
      clearTimeout(lead)
      const index = started
      const contender = contenders[index]
      if (contender === undefined || over.signal.aborted) return
      started++
      lead = setTimeout(startNext, leadMs)
      void contender(over.signal)
        .catch((error: unknown): Unreached => ({ silence: 'unknown', why: messageOf(error) }))
        .then((result) => {
          if ('stream' in result || result.silence === 'refused') return end(result)
          failures[index] = result
          return ++failed === contenders.length ? giveUp() : startNext()
        })
    }
    const expire = async (): Promise<void> => {
      // If this process was paused, its timers fire before it reads the data that arrived in the meantime.
      const pausedMs = Math.min(timeoutMs, Math.max(0, Date.now() - dueMs))
      const extended = await extend?.().catch(() => false)
      if (!over.signal.aborted) limit = setTimeout(giveUp, extended === true ? timeoutMs : pausedMs)
    }
    const dueMs = Date.now() + timeoutMs
    let limit = setTimeout(() => void expire(), timeoutMs)
    startNext()
  })
}

/** Waits up to `timeoutMs` for one attempt to connect from a host. `ifFailed` is the result if the host tried and failed. */
export function dialWithin(
  timeoutMs: number,
  dial: (signal: AbortSignal) => Promise<Dialled & { readonly route: Route }>,
  ifFailed: Unreached['silence'] = 'unknown',
): Promise<Reached | Unreached> {
  const contender: Contender = async (signal) => {
    const dialled = await dial(signal)
    if ('stream' in dialled) return dialled
    return 'failed' in dialled
      ? { silence: ifFailed, why: dialled.failed || 'connection failed' }
      : { silence: 'unknown', why: dialled.cannot }
  }
  return firstReached([contender], { leadMs: 0, timeoutMs })
}
