import { setTimeout as sleep } from 'node:timers/promises'
import type { Collected, Collector } from '../../audit/collect/collector.ts'
import type { RetentionStatus } from '../../audit/collect/retention.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { reporter } from '../repeat.ts'

export interface CollectingOptions {
  readonly collector: Pick<Collector, 'pass'>
  /** Sends new checkpoints to the anchors. Returns a message for each anchor that fails. */
  readonly publish: () => Promise<readonly string[]>
  /** Checks whether Temporal is about to delete a run that is not in the audit log yet. */
  readonly retention: () => Promise<RetentionStatus>
  /** The delay between passes. Increases after errors. */
  readonly everyMs: number
  /** Called once for each problem, and again if the problem recurs. */
  readonly say: (line: string) => void
  readonly signal: AbortSignal
}

/**
 * Adds finished runs to the audit log until the signal aborts. Never throws: after an error it retries and picks up all
 * runs that finished in the meantime.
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
          `Cannot add finished runs to the audit log: ${messageOf(error).replace(/\.?$/, '.')} The worker will retry.`,
        )
    }
    await sleep(Math.min(everyMs * 2 ** failures, longestMs), undefined, { signal }).catch(() => undefined)
  }
}

/** Consecutive failures before one is logged, so that a brief server restart goes unreported. */
const reportedAfter = 3
const longestMs = 60_000
const retentionEveryMs = 10 * 60_000

const isAborted = (signal: AbortSignal): boolean => signal.aborted

function failuresOf({ failed }: Collected): string | undefined {
  const [first] = failed
  if (first === undefined) return undefined
  const more = failed.length === 1 ? '' : ` (and ${failed.length - 1} more)`
  return `${first.workflow} cannot be added to the audit log${more}: ${first.why.replace(/\.?$/, '.')} The worker will retry.`
}
