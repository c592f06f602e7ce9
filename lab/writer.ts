import { setTimeout as sleep } from 'node:timers/promises'
import { createEtcdClient, type EtcdClient, type EtcdTls, type PutOutcome } from './etcd-client.ts'
import { retryFor } from './poll.ts'

/** A client for a single key-value server. */
export interface WriterClient {
  put(key: string, value: string, timeoutMs: number): Promise<PutOutcome>
  /** Returns the keys with this prefix and the revision at which each was last modified. */
  revisions(prefix: string): Promise<ReadonlyMap<string, number>>
  close(): void
}

export interface WriterOptions {
  /** The client endpoints (`HOST:PORT`) of all current and future members. */
  readonly endpoints: readonly string[]
  /** The number of parallel requests. Default 4. */
  readonly workers?: number
  /** The pause between a worker's writes. Default 5 ms. */
  readonly pauseMs?: number
  /** The timeout after which a worker switches to the next endpoint. Default 1000. */
  readonly timeoutMs?: number
  /** The key prefix. No other client may use it. Default `writer/`. */
  readonly prefix?: string
  readonly tls?: EtcdTls
  /** Creates the client for an endpoint. Default: an etcd client. */
  readonly connect?: (endpoint: string, tls: EtcdTls | undefined) => WriterClient
}

export interface WriterStats {
  readonly acknowledged: number
  /** Requests that failed or timed out. After each one, the worker switched to the next endpoint. */
  readonly failed: number
  /** The longest time without an acknowledged write, including before the first write and after the last. */
  readonly longestGapMs: number
  /** When that gap started, in milliseconds since the Unix epoch. */
  readonly longestGapAtMs: number
  readonly durationMs: number
}

export interface WritesVerification {
  readonly acknowledged: number
  /** Acknowledged keys that are missing or have a different revision. */
  readonly lost: readonly string[]
}

/** A client that writes continuously and tracks every acknowledged write. */
export type Writer = ReturnType<typeof startWriter>

export function startWriter(options: WriterOptions) {
  const { endpoints, workers = 4, pauseMs = 5, timeoutMs = 1000, prefix = 'writer/', tls } = options
  const { connect = etcdWriterClient } = options
  const acknowledged = new Map<string, number>()
  let gaps = createGapMeter(Date.now())
  const now = { failed: 0, writing: true }

  const work = async (worker: number): Promise<void> => {
    const clients = endpoints.map((endpoint) => connect(endpoint, tls))
    let turn = worker
    for (let number = 0; now.writing; number++) {
      const client = clients[turn % clients.length]
      if (client === undefined) break
      // Each attempt uses a new key, so a write with an unknown outcome cannot be mistaken for an acknowledged one.
      const key = `${prefix}${worker}/${String(number).padStart(9, '0')}`
      const outcome = await client.put(key, `written at ${new Date().toISOString()}`, timeoutMs)
      if (outcome.kind === 'acknowledged') {
        acknowledged.set(key, outcome.revision)
        gaps.seen(Date.now())
      } else {
        now.failed++
        turn++
      }
      await sleep(pauseMs)
    }
    for (const client of clients) client.close()
  }
  const all = Promise.all(Array.from({ length: workers }, (_, worker) => work(worker)))
  const figures = (): WriterStats => ({
    acknowledged: acknowledged.size,
    failed: now.failed,
    ...gaps.figures(Date.now()),
  })
  let final: WriterStats | undefined

  return {
    figures: () => final ?? figures(),
    /** Resets the gap measurement. */
    forgetGaps: () => void (gaps = createGapMeter(Date.now())),
    /** Returns the acknowledged keys with their revisions. */
    acknowledged: (): ReadonlyMap<string, number> => acknowledged,
    /** Stops once the pending requests finish. Safe to call more than once. */
    async stop() {
      if (now.writing) {
        now.writing = false
        final = figures()
        await all
        // Requests that finish after the stop are included in the counts, but not in the gap measurement.
        final = { ...final, acknowledged: acknowledged.size, failed: now.failed }
      }
      return final ?? figures()
    },
    /** Reads all acknowledged keys back from one member. Throws if the member does not respond. */
    async verify(endpoint: string): Promise<WritesVerification> {
      const client = connect(endpoint, tls)
      try {
        // Copy the keys first, because the read may miss writes that are acknowledged while it is in progress.
        const expected = [...acknowledged]
        const found = await client.revisions(prefix)
        const lost = expected.filter(([key, revision]) => found.get(key) !== revision)
        return { acknowledged: expected.length, lost: lost.map(([key]) => key) }
      } finally {
        client.close()
      }
    },
  }
}

export function etcdWriterClient(endpoint: string, tls: EtcdTls | undefined): WriterClient {
  const client = createEtcdClient(endpoint, tls)
  return { put: client.put, revisions: (prefix) => readAll(client, prefix), close: client.close }
}

export function createGapMeter(startMs: number) {
  let last = startMs
  let longest = { gapMs: 0, atMs: startMs }
  const longer = (atMs: number) =>
    atMs - last > longest.gapMs ? { gapMs: atMs - last, atMs: last } : longest
  return {
    seen(atMs: number) {
      longest = longer(atMs)
      last = atMs
    },
    /** Returns the measurements up to `atMs`, including any gap that is still open. */
    figures(atMs: number) {
      const { gapMs, atMs: at } = longer(atMs)
      return { longestGapMs: gapMs, longestGapAtMs: at, durationMs: atMs - startMs }
    },
  }
}

/**
 * Writes many keys quickly, in parallel transactions of 100 keys. An election can drop a transaction, so each is
 * retried with the same keys and values. Throws if a transaction keeps failing for 30 s.
 */
export async function fill(
  endpoints: readonly string[],
  count: number,
  prefix = 'fill/',
  tls?: EtcdTls,
): Promise<void> {
  const value = 'x'.repeat(FILL_VALUE_BYTES)
  let next = 0
  const work = async (endpoint: string): Promise<void> => {
    const client = createEtcdClient(endpoint, tls)
    try {
      while (next < count) {
        const from = next
        next = Math.min(count, from + FILL_BATCH)
        const entries = Array.from(
          { length: next - from },
          (_, i) => [`${prefix}${String(from + i).padStart(9, '0')}`, value] as const,
        )
        // A request to a leader that has just failed gets no response.
        await retryFor(() => client.putAll(entries), FILL_BATCH_MS, FILL_AGAIN_MS)
      }
    } finally {
      client.close()
    }
  }
  await Promise.all(endpoints.flatMap((endpoint) => [work(endpoint), work(endpoint)]))
}

const FILL_BATCH = 100
const FILL_BATCH_MS = 30_000
const FILL_AGAIN_MS = 100
const FILL_VALUE_BYTES = 100
const PAGE = 10_000

async function readAll(client: EtcdClient, prefix: string): Promise<ReadonlyMap<string, number>> {
  const found = new Map<string, number>()
  let from = prefix
  let revision = 0
  for (;;) {
    const page = await client.keys(from, PAGE, revision)
    if (revision === 0) revision = page.revision
    for (const { key, revision } of page.keys) found.set(key, revision)
    const last = page.keys.at(-1)?.key
    if (page.keys.length < PAGE || last === undefined || !last.startsWith(prefix)) return found
    from = `${last}\0`
  }
}
