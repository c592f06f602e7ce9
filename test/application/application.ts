import { randomUUID } from 'node:crypto'
import { patienceMs, until } from '../support/until.ts'
import { repeatOnEndpoints } from './connection.ts'
import type { ApplicationHistory, LockHold } from './history.ts'
import { Contender } from './lock.ts'
import { useRegister } from './register.ts'
import { Watcher } from './watcher.ts'

export interface ApplicationOptions {
  /** The TTL of the lock's leases. */
  readonly ttlSeconds: number
  /** How long a holder keeps the lock. By default, it keeps it until `passLock`. */
  readonly holdMs?: number
}

export type Application = ReturnType<typeof startApplication>

/**
 * Runs `work` beside an application that shares no code with Quorate's etcd client. Two of its clients use one key, two
 * compete for a lock, and a watcher starts on each endpoint. All must make progress before and after `work`.
 */
export async function withApplication<Result>(
  { endpoints }: { readonly endpoints: readonly string[] },
  options: ApplicationOptions,
  work: (application: Application) => Promise<Result>,
) {
  const application = startApplication(endpoints, options)
  try {
    await application.untilWorking()
    await application.untilLocked()
    const result = await work(application)
    const endedMs = performance.now()
    await application.untilWorking()
    await application.drainWatches(endedMs)
    return { result, history: application.history }
  } finally {
    await application.stop()
  }
}

function startApplication(
  endpoints: readonly string[],
  { ttlSeconds, holdMs = Infinity }: ApplicationOptions,
) {
  const history: ApplicationHistory = { operations: [], holds: [], watches: endpoints.map(() => []) }
  const { operations, holds, watches } = history
  const key = `application/${randomUUID()}`
  const writing = new AbortController()
  const watching = new AbortController()
  let toPass: LockHold | undefined
  const passes = (hold: LockHold) => hold === toPass || performance.now() - hold.fromMs > holdMs

  const rules = { prefix: `${key}/lock/`, ttlSeconds, passes }
  const contenders = [0, 1].map((number) => new Contender(number, rules, holds))
  const writers = contenders.flatMap((contender, number) => {
    const access = { endpoints, signal: writing.signal }
    return [
      repeatOnEndpoints(access, number, (client) => useRegister(client, { key, operations })),
      repeatOnEndpoints(access, number, (client) => contender.compete(client)),
    ]
  })
  const watchers = watches.map((entries, number) => {
    const { signal } = watching
    const watcher = new Watcher(entries)
    return repeatOnEndpoints({ endpoints, signal }, number, (client) => watcher.follow(client, signal))
  })

  return {
    history,
    /** Waits for a new successful swap, a new round of each contender, and the start of every watcher. */
    async untilWorking() {
      const nowMs = performance.now()
      await until('a swap to succeed', () =>
        operations.some(({ kind, sentMs, response }) => kind === 'swap' && sentMs > nowMs && response?.wrote),
      )
      await until('the contenders to read the lock', () =>
        contenders.every(({ observedMs }) => observedMs > nowMs),
      )
      await until('the watchers to start', () => watches.every((entries) => entries.length > 0))
    },
    /** Waits until a contender acquires or renews the lock. */
    async untilLocked() {
      const nowMs = performance.now()
      const isRenewed = () => holds.some(({ toMs }) => toMs > nowMs + 1000 * ttlSeconds)
      await until('the lock to be held', isRenewed, patienceMs + 1000 * ttlSeconds)
    },
    /** Makes the holder release the lock, and waits until the other contender has it. */
    async passLock() {
      toPass = holds.at(-1)
      await until('the lock to change hands', () => holds.at(-1) !== toPass)
    },
    /** Stops writing, and waits until every watcher has reached the responses that arrived after `sinceMs`. */
    async drainWatches(sinceMs: number) {
      writing.abort()
      await Promise.all(writers)
      // Earlier responses do not count, because a restore may have lowered the revision.
      const revision = Math.max(
        ...operations.map(({ response }) => (response && response.atMs > sinceMs ? response.revision : 0)),
      )
      await until(`the watchers to reach revision ${revision}`, () =>
        watches.every((entries) => (entries.at(-1)?.revision ?? 0) >= revision),
      )
    },
    async stop() {
      writing.abort()
      watching.abort()
      await Promise.all([...writers, ...watchers])
    },
  }
}
