import { setTimeout as sleep } from 'node:timers/promises'
import { createEtcdClient, type EtcdClient, type EtcdTls, type PutOutcome } from './etcd-client.ts'

/** A client for one server that stores keys. */
export interface WriterClient {
  put(key: string, value: string, timeoutMs: number): Promise<PutOutcome>
  /** Returns the keys with this prefix, with the revisions that wrote them last. */
  revisions(prefix: string): Promise<ReadonlyMap<string, number>>
  close(): void
}

export interface WriterOptions {
  /** The client ports (`HOST:PORT`) of all current and future members. */
  readonly endpoints: readonly string[]
  /** The number of parallel requests. Default 4. */
  readonly workers?: number
  /** The pause between two writes of a worker. Default 5 ms. */
  readonly pauseMs?: number
  /** The timeout after which a worker uses the next endpoint. Default 1000. */
  readonly timeoutMs?: number
  /** The prefix of the keys, which no other client may use. Default `writer/`. */
  readonly prefix?: string
  readonly tls?: EtcdTls
  /** Creates the client for an endpoint. By default a client for etcd. `createKubernetesClient` writes to API servers. */
  readonly connect?: (endpoint: string, tls: EtcdTls | undefined) => WriterClient
}

export interface WriterFigures {
  readonly acknowledged: number
  /** Requests that failed or timed out. After each, the worker used the next endpoint. */
  readonly failed: number
  /** The longest time without an acknowledged write, including the beginning and the end. */
  readonly longestGapMs: number
  /** The begin of this gap, in milliseconds since 1970. */
  readonly longestGapAtMs: number
  readonly durationMs: number
}

export interface WritesVerification {
  readonly acknowledged: number
  /** Acknowledged keys that are missing or have another revision. */
  readonly lost: readonly string[]
}

/** A client that writes continuously, and remembers all acknowledged writes. */
export interface Writer {
  figures(): WriterFigures
  /** Counts the gaps from now on. */
  forgetGaps(): void
  /** Stops after the pending requests. May be called again. */
  stop(): Promise<WriterFigures>
  /** The acknowledged keys with their revisions. */
  acknowledged(): ReadonlyMap<string, number>
  /** Reads all acknowledged keys from one member. Throws when it does not answer. */
  verify(endpoint: string): Promise<WritesVerification>
}

export function startWriter(options: WriterOptions): Writer {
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
      // Each attempt has a new key, so a write with an unknown outcome cannot look like an acknowledged one.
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
  const figures = (): WriterFigures => ({
    acknowledged: acknowledged.size,
    failed: now.failed,
    ...gaps.figures(Date.now()),
  })
  let final: WriterFigures | undefined

  return {
    figures: () => final ?? figures(),
    forgetGaps: () => void (gaps = createGapMeter(Date.now())),
    acknowledged: () => acknowledged,
    async stop() {
      if (now.writing) {
        now.writing = false
        final = figures()
        await all
        // The counts include the last writes. The gaps do not, because the pending requests end later.
        final = { ...final, acknowledged: acknowledged.size, failed: now.failed }
      }
      return final ?? figures()
    },
    async verify(endpoint) {
      const client = connect(endpoint, tls)
      try {
        // Writes that are acknowledged during the read may be missing from it.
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

export interface GapMeter {
  seen(atMs: number): void
  /** The figures until `atMs`, including a gap that has not ended. */
  figures(atMs: number): Pick<WriterFigures, 'longestGapMs' | 'longestGapAtMs' | 'durationMs'>
}

export function createGapMeter(startMs: number): GapMeter {
  let last = startMs
  let longest = { gapMs: 0, atMs: startMs }
  const longer = (atMs: number) =>
    atMs - last > longest.gapMs ? { gapMs: atMs - last, atMs: last } : longest
  return {
    seen(atMs) {
      longest = longer(atMs)
      last = atMs
    },
    figures(atMs) {
      const { gapMs, atMs: at } = longer(atMs)
      return { longestGapMs: gapMs, longestGapAtMs: at, durationMs: atMs - startMs }
    },
  }
}

/**
 * Writes many keys fast, in parallel transactions of 100. An election can drop a transaction, so each is retried with the
 * same keys and values. Throws when one fails for 30 s.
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
        await putAllWithRetries(client, entries, Date.now() + FILL_BATCH_MS)
      }
    } finally {
      client.close()
    }
  }
  await Promise.all(endpoints.flatMap((endpoint) => [work(endpoint), work(endpoint)]))
}

async function putAllWithRetries(
  client: EtcdClient,
  entries: readonly (readonly [string, string])[],
  deadline: number,
): Promise<void> {
  for (;;) {
    try {
      await client.putAll(entries)
      return
    } catch (error) {
      // A request to a leader that has just failed gets no answer.
      if (Date.now() > deadline) throw error
      await sleep(FILL_AGAIN_MS)
    }
  }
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
