import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../dsl/util/text.ts'

/**
 * Repeats a task in the background until `close` is called. The third failure in a row is reported, so that a brief
 * server restart is not.
 */
export function keepRepeating(
  pauseMs: number,
  task: (signal: AbortSignal) => Promise<void>,
  onFailing: (why: string) => void,
) {
  const stop = new AbortController()
  const repeat = async ({ signal }: AbortController): Promise<void> => {
    let failures = 0
    do {
      try {
        await task(signal)
        failures = 0
      } catch (error) {
        if (++failures === 3) onFailing(messageOf(error))
      }
    } while (await sleep(pauseMs, true, { signal }).catch(() => false))
  }
  const ended = repeat(stop)
  return {
    async close() {
      stop.abort()
      await ended
    },
  }
}

/** Returns a function that reports a problem only if it has changed since the last call. */
export function reporter(say: (line: string) => void): (topic: string, line: string | undefined) => void {
  const reported = new Map<string, string>()
  return (topic, line) => {
    if (line === undefined) reported.delete(topic)
    else if (reported.get(topic) !== line) {
      reported.set(topic, line)
      say(line)
    }
  }
}
