/** The close times of the runs that one pass listed, according to the Temporal server's clock. */
interface Listed {
  /** 0 if the pass found no runs. */
  readonly newestMs: number
  /** `Infinity` if the pass recorded all runs. */
  readonly oldestFailedMs: number
}

/**
 * Determines how far back each pass lists closed runs. Closed runs appear in Temporal's list late and out of order.
 * Once a minute, a pass therefore goes back five minutes from the newest run. The other passes go back only a few
 * seconds, so that an idle worker does not keep rereading every run of a fleet. `nowMs` is a monotonic clock.
 */
export function createListWindow(nowMs = () => performance.now()) {
  let [longMs, shortMs] = [0, 0]
  let longAtMs = -Infinity
  let newestMs = 0
  /**
   * A lower bound on how far the server's clock is ahead of `nowMs`. It relies on the fact that a run closes before it
   * is listed.
   */
  let aheadMs = -Infinity
  return {
    begin() {
      const beganMs = nowMs()
      const isLong = beganMs - longAtMs >= LONG_EVERY_MS
      return {
        /** The pass lists the runs that have closed since this time. */
        sinceMs: isLong ? longMs : shortMs,
        /** Call after a pass has listed all of its runs. Returns the earliest close time that a later pass can list. */
        end({ newestMs: listedMs, oldestFailedMs }: Listed): number {
          if (listedMs > 0) aheadMs = Math.max(aheadMs, listedMs - nowMs())
          newestMs = Math.max(newestMs, listedMs)
          if (isLong) {
            longAtMs = beganMs
            longMs = Math.max(0, Math.min(newestMs, oldestFailedMs) - LONG_MS)
          }
          shortMs = Math.max(longMs, Math.floor(Math.min(beganMs + aheadMs, oldestFailedMs)) - SHORT_MS)
          return longMs
        },
      }
    },
  }
}

const LONG_EVERY_MS = 60_000
const LONG_MS = 5 * 60_000
const SHORT_MS = 15_000
