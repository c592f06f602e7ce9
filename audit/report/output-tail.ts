import { grouped } from '../../dsl/util/duration.ts'
import type { Store } from '../record/store.ts'
import { type OutputEntry, RunLog } from './run-log.ts'

/** Keeps the newest lines that the custom commands of a run have printed, for views that refresh. */
export class OutputTail {
  readonly #log: RunLog
  readonly #most: number
  #reading: Promise<void> | undefined
  lines: readonly OutputEntry[] = []

  constructor(run: string, most: number) {
    this.#log = new RunLog(run)
    this.#most = most
  }

  /** Reads the new events. Concurrent calls share one read. Throws `StoreError`. */
  update(store: Store): Promise<void> {
    return (this.#reading ??= this.#read(store).finally(() => (this.#reading = undefined)))
  }

  async #read(store: Store): Promise<void> {
    for await (const entry of this.#log.read(store))
      if (entry.kind !== 'event') this.lines = [...this.lines.slice(1 - this.#most), entry]
  }
}

/** Formats an entry as `STEP HOST | text`, with `!` for stderr. The caller must escape it. */
export const outputText = (entry: OutputEntry): string =>
  `${[entry.step, entry.host].filter(Boolean).join(' ')} ${entry.stream === 'stderr' ? '!' : '|'} ${
    entry.kind === 'line' ? entry.text : `[at least ${grouped(entry.bytes)} bytes omitted]`
  }`
