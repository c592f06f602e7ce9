/** The times at which the runs of one pass were closed, by the clock of Temporal's server. */
interface Listed {
  /** 0 if the pass found no run. */
  readonly newestMs: number
  /** `Infinity` if the pass recorded all runs. */
  readonly oldestFailedMs: number
}

interface Pass {
  /** The pass lists the runs that were closed since this time. */
  readonly sinceMs: number
  /** Ends a pass that listed all of them. Returns the earliest time that a later pass lists. */
  readonly end: (listed: Listed) => number
}

/**
 * Decides how far back each pass lists closed runs. Temporal lists them late and out of order, so one pass a minute goes
 * back five minutes from the newest run. The others go back only some seconds, or an idle worker would read all runs of a
 * fleet again and again. `nowMs` is a clock that is never set.
 */
export function createListWindow(nowMs = () => performance.now()): { begin(): Pass } {
  let [longMs, shortMs] = [0, 0]
  let longAtMs = -Infinity
  let newestMs = 0
  /** The clock of the server is at least this far ahead of `nowMs`, because a run is closed before it is listed. */
  let aheadMs = -Infinity
  return {
    begin() {
      const beganMs = nowMs()
      const isLong = beganMs - longAtMs >= LONG_EVERY_MS
      return {
        sinceMs: isLong ? longMs : shortMs,
        end({ newestMs: listedMs, oldestFailedMs }) {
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
