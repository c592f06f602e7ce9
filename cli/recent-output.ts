import { setTimeout as sleep } from 'node:timers/promises'
import type { Archive } from '../audit/record/archive.ts'
import { OutputTail } from '../audit/report/output-tail.ts'
import type { OutputEntry } from '../audit/report/run-log.ts'
import { hasRecord, type RecordChoice, withRecord } from './record.ts'

export interface RecentOutput {
  /** Returns the lines that are known so far, without waiting for the audit log. */
  of(key: string): readonly OutputEntry[]
  /** Reads the last lines and closes the audit log. Waits for a second at most. */
  close(): Promise<void>
}

const [mostLines, pollMs] = [6, 500]

/** Follows what a run prints, if this machine can read its audit log. A view works without it. */
export function followOutput(choice: RecordChoice): RecentOutput {
  const stop = new AbortController()
  let tail: OutputTail | undefined
  let following: Promise<void> | undefined
  const poll = async (store: Archive): Promise<void> => {
    for (let isLast = false; !isLast;) {
      isLast = stop.signal.aborted
      await tail?.update(store).catch(() => undefined)
      await sleep(pollMs, undefined, { signal: stop.signal }).catch(() => undefined)
    }
  }
  return {
    of(key) {
      tail ??= new OutputTail(key, mostLines)
      if (!following && hasRecord(choice)) following = withRecord(choice, poll).catch(() => undefined)
      return tail.lines
    },
    async close() {
      stop.abort()
      await Promise.race([following, sleep(1000, undefined, { ref: false })])
    },
  }
}
