import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { type TemporalConnection, isUnreachable } from './connection.ts'
import { describeRun, type RunSnapshot } from './run.ts'

export type RunUpdate =
  | { readonly kind: 'seen'; readonly run: RunSnapshot }
  /** Temporal is unreachable. The run continues once Temporal is back. */
  | { readonly kind: 'unreachable'; readonly sinceMs: number }

/**
 * Polls a run until it finishes or `signal` aborts. The last update shows the finished run. Reports an unreachable
 * server instead of throwing. Throws `Rejected` for an unknown ID.
 */
export async function* watchRun(
  connection: TemporalConnection,
  id: string,
  options: WatchOptions = {},
): AsyncGenerator<RunUpdate, void> {
  const { client } = connection
  const watching = new AbortController()
  // The SDK (1.24, `Connection.createRPCImpl`) adds a listener for each request, and a long run needs many requests.
  setMaxListeners(0, watching.signal)
  const result = client.withAbortSignal(watching.signal, () => client.workflow.getHandle(id).result())
  try {
    const signal = AbortSignal.any([watching.signal, ...(options.signal ? [options.signal] : [])])
    yield* updates(connection, id, result, { ...options, signal })
  } finally {
    // Otherwise the SDK would retry a pending request on the closed connection and crash the process. A pending sleep
    // would also keep the process alive.
    watching.abort()
  }
}

/**
 * Returns the status of a run, to which a decision is bound. Gives a worker that has died time to be replaced. Returns
 * undefined if none responds.
 */
export async function awaitStatus(
  connection: TemporalConnection,
  id: string,
): Promise<RunSnapshot['status']> {
  for (const untilMs = Date.now() + 10_000; ; await sleep(250)) {
    const { open, status } = await describeRun(connection, id)
    if (status || !open || Date.now() > untilMs) return status
  }
}

interface WatchOptions {
  readonly everyMs?: number
  readonly signal?: AbortSignal
}

async function* updates(
  connection: TemporalConnection,
  id: string,
  result: Promise<unknown>,
  { everyMs = 250, signal }: WatchOptions & { readonly signal: AbortSignal },
): AsyncGenerator<RunUpdate, void> {
  let sinceMs: number | undefined
  let asked: { readonly run: RunSnapshot; readonly atMs: number } | undefined
  // Report the end of the run immediately instead of at the next poll.
  let end: Promise<void> | undefined = result.catch(() => undefined).then(() => void (end = undefined))
  for (;;) {
    if (signal.aborted) return
    const askedMs = Date.now()
    try {
      const before = asked !== undefined && askedMs - asked.atMs < ASK_WORKER_MS ? asked.run : undefined
      const run = await describeRun(connection, id, before)
      if (run.status !== before?.status) asked = { run, atMs: askedMs }
      sinceMs = undefined
      yield { kind: 'seen', run }
      if (!run.open) return
    } catch (error) {
      if (!isUnreachable(error)) throw error
      sinceMs ??= askedMs
      yield { kind: 'unreachable', sinceMs }
    }
    const pauseMs = Math.max(0, askedMs + everyMs - Date.now())
    const pause = sleep(pauseMs, undefined, { signal }).catch(() => undefined)
    await Promise.race([pause, end ?? pause])
  }
}

/** How often the worker is queried while a run is unchanged, to detect a worker that has stopped responding. */
const ASK_WORKER_MS = 2_000
