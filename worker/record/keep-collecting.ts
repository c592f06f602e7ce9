import { setTimeout as sleep } from 'node:timers/promises'
import type { Collected, Collector } from '../../audit/collect/collector.ts'
import type { RetentionSight } from '../../audit/collect/retention.ts'
import { messageOf } from '../../dsl/util/text.ts'

export interface CollectingOptions {
  readonly collector: Pick<Collector, 'pass'>
  /** Sends new checkpoints to the anchors. Returns a sentence for each anchor that fails. */
  readonly publish: () => Promise<readonly string[]>
  /** Checks whether Temporal is about to forget a run that is not on record. */
  readonly retention: () => Promise<RetentionSight>
  /** The pause between two passes. It becomes longer after errors. */
  readonly everyMs: number
  /** Receives each problem once, and again if it comes back. */
  readonly say: (line: string) => void
  readonly signal: AbortSignal
}

/**
 * Adds ended runs to the record until the signal aborts. Never throws: after an error it retries, and then finds all
 * runs that ended in the meantime.
 */
export async function keepCollecting(options: CollectingOptions): Promise<void> {
  const { collector, everyMs, signal } = options
  const report = reporter(options.say)
  let failures = 0
  let retentionSeenMs = 0
  while (!signal.aborted) {
    try {
      const collected = await collector.pass(signal)
      report('pass', failuresOf(collected))
      const problems = await options.publish()
      report('anchors', problems.length === 0 ? undefined : problems.join('\n'))
      if (Date.now() - retentionSeenMs > retentionEveryMs) {
        report('retention', (await options.retention()).warning)
        retentionSeenMs = Date.now()
      }
      failures = 0
    } catch (error) {
      if (isAborted(signal)) return
      failures++
      if (failures >= reportedAfter)
        report(
          'pass',
          `Ended runs cannot be added to the record: ${messageOf(error).replace(/\.?$/, '.')} The worker retries.`,
        )
    }
    await sleep(Math.min(everyMs * 2 ** failures, longestMs), undefined, { signal }).catch(() => undefined)
  }
}

/** The number of failures before a message. A short restart of a server causes none. */
const reportedAfter = 3
const longestMs = 60_000
const retentionEveryMs = 10 * 60_000

const isAborted = (signal: AbortSignal): boolean => signal.aborted

function failuresOf({ failed }: Collected): string | undefined {
  const [first] = failed
  if (first === undefined) return undefined
  const more = failed.length === 1 ? '' : ` (and ${failed.length - 1} more)`
  return `${first.workflow} has ended, but cannot be added to the record${more}: ${first.why.replace(/\.?$/, '.')} The worker retries.`
}

/** Returns a function that reports a problem only if it has changed since the last call. */
function reporter(say: (line: string) => void): (topic: string, line: string | undefined) => void {
  const reported = new Map<string, string>()
  return (topic, line) => {
    if (line === undefined) reported.delete(topic)
    else if (reported.get(topic) !== line) {
      reported.set(topic, line)
      say(line)
    }
  }
}
