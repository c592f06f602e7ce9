import type { Etcd3, IEvent } from 'etcd3'
import { inCampaign } from '../support/breadth.ts'
import type { WatchEntry } from './history.ts'

const lowestKey = Buffer.from([0])

/**
 * An open stream delays a member's shutdown by its request timeout of 7 s (etcd 3.6, `stopServers` in embed/etcd.go).
 * Only the campaign has time for that, so watchers otherwise move on to the next member by themselves.
 */
const streamMs = inCampaign ? Infinity : 1500

/** Watches all keys, so that every revision has an event. It resumes after the last revision that it has seen. */
export class Watcher {
  readonly #entries: WatchEntry[]
  #mustRead = true

  constructor(entries: WatchEntry[]) {
    this.#entries = entries
  }

  /** Follows one member until the stream breaks, etcd cancels the watch or `signal` aborts. */
  async follow(client: Etcd3, signal: AbortSignal): Promise<void> {
    if (this.#mustRead) {
      const { header } = await client.kv.range({ key: lowestKey })
      this.#entries.push({ kind: 'read', revision: Number(header.revision), atMs: performance.now() })
      this.#mustRead = false
    }
    const next = (this.#entries.at(-1)?.revision ?? 0) + 1
    const stream = await client.watchClient.watch({ deadline: Date.now() + streamMs })
    const cancel = () => stream.cancel()
    signal.addEventListener('abort', cancel)
    await new Promise<void>((resolve) => {
      stream.on('error', () => resolve())
      stream.on('end', resolve)
      stream.on('data', ({ events, canceled, compact_revision: compacted }) => {
        this.#record(events)
        if (Number(compacted) > 0) this.#mustRead = true
        if (canceled) cancel()
      })
      stream.write({ create_request: { key: lowestKey, range_end: lowestKey, start_revision: next } })
      if (signal.aborted) cancel()
    })
    signal.removeEventListener('abort', cancel)
  }

  #record(events: readonly IEvent[]): void {
    for (const revision of new Set(events.map(({ kv }) => kv.mod_revision))) {
      const values = events
        .filter(({ kv }) => kv.mod_revision === revision)
        .map(({ kv }) => kv.value.toString())
      this.#entries.push({ kind: 'change', revision: Number(revision), values })
    }
  }
}
