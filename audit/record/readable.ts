import type { Archive } from './archive.ts'
import { eventIn } from './sql.ts'
import type { StoredEvent } from './store.ts'

/** Reads a run's events and skips those that are not events at all. The caller must verify the run. */
export async function* readableEvents(store: Archive, run: string): AsyncGenerator<StoredEvent> {
  for await (const { text, hash } of store.eventRows(run)) {
    const event = eventIn(text)
    if (event) yield { event, text: String(text), hash: String(hash) }
  }
}
