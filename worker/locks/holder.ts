import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, WorkflowNotFoundError } from '@temporalio/client'
import { type LockAddress, lockId, lockLabel } from '../../dsl/program/lock.ts'
import type { LockHolder, LockMemo } from '../../workflows/contract/lock.ts'
import type { HolderRequest } from '../../workflows/contract/run-api.ts'

export interface HolderWait {
  readonly signal: AbortSignal
  heartbeat(): void
}

const pollMs = 300

/**
 * Returns the run that holds a lock, or null. With `untilFree`, it first waits until the present holder has
 * released the lock.
 */
export async function findLockHolder(
  client: Client,
  { untilFree, ...address }: HolderRequest,
  waiting: HolderWait,
): Promise<LockHolder | null> {
  let lock = await openLock(client, address)
  const awaited = untilFree ? lock?.runId : undefined
  while (lock && lock.runId === awaited) {
    waiting.heartbeat()
    await sleep(pollMs, undefined, { signal: waiting.signal })
    lock = await openLock(client, address)
  }
  return lock ? holderOf(client, address, lock.memo) : null
}

export async function holderOf(client: Client, address: LockAddress, memo: LockMemo): Promise<LockHolder> {
  const { run, key, runbook, by, sinceMs } = memo
  return { run, key, runbook, by, sinceMs, ...address, running: await isRunning(client, memo) }
}

/**
 * Returns a sentence if the run does not hold the lock, and undefined if it does. Retries until the signal
 * aborts while the server does not answer.
 */
export async function whyUnlocked(
  client: Client,
  { lock, run }: { readonly lock: LockAddress; readonly run: string },
  signal: AbortSignal,
): Promise<string | undefined> {
  const holder = await untilAnswered(() => openLock(client, lock), signal)
  if (holder?.memo.run === run) return undefined
  const now = holder
    ? `${holder.memo.run}, started by ${holder.memo.by}, holds it`
    : 'nobody holds it, so the lock was ended by hand or never taken'
  return `${run || 'The caller'} does not hold the lock of ${'place' in lock ? 'its hosts' : lockLabel(lock)}; ${now}. Start a new run after you have found out why.`
}

export async function untilAnswered<Answer>(
  ask: () => Promise<Answer>,
  signal: AbortSignal,
): Promise<Answer> {
  for (;;) {
    try {
      return await ask()
    } catch {
      await sleep(pollMs, undefined, { signal })
    }
  }
}

interface OpenLock {
  readonly runId: string
  readonly memo: LockMemo
}

export async function openLock(client: Client, address: LockAddress): Promise<OpenLock | undefined> {
  let found = await describe(client, lockId(address))
  // A run that continues as new terminates its lock to replace it. The answer may be about the former of the two.
  for (let former; found?.status.name === 'TERMINATED' && found.runId !== former;) {
    former = found.runId
    found = await describe(client, lockId(address))
  }
  return found?.status.name === 'RUNNING'
    ? { runId: found.runId, memo: { ...nobody, ...found.memo } }
    : undefined
}

/** What this worker's Temporal server knows. */
export interface OwnLocks {
  /** The clusters that are locked. The list may lag behind. */
  clusters(): Promise<readonly string[]>
  holder(cluster: string): Promise<LockMemo | undefined>
  /** True if the run is one of this server, open or not. */
  knows(run: Pick<LockMemo, 'run' | 'key'>): Promise<boolean>
}

/** The locks of clusters that the runs of a task queue hold. `counts` leaves out those of runs that were not admitted. */
export const ownLocks = (
  client: Client,
  taskQueue: string,
  counts?: (key: string, cluster: string) => Promise<boolean>,
): OwnLocks => ({
  async clusters() {
    const prefix = lockId({ cluster: '' })
    const query = `WorkflowType = "quorateLock" AND ExecutionStatus = "Running" AND TaskQueue = ${JSON.stringify(taskQueue)}`
    const clusters: string[] = []
    for await (const { workflowId } of client.workflow.list({ query }))
      if (workflowId.startsWith(prefix)) clusters.push(workflowId.slice(prefix.length))
    return clusters
  },
  async holder(cluster) {
    const memo = (await openLock(client, { cluster }))?.memo
    return memo && (await counts?.(memo.key, cluster)) === false ? undefined : memo
  },
  // The server refuses a run ID that is no UUID.
  knows: async ({ run, key }) =>
    /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(key) &&
    run !== '' &&
    (await describe(client, run, key)) !== undefined,
})

const nobody: LockMemo = { run: 'unknown', key: '', runbook: 'unknown', by: 'unknown', sinceMs: 0 }

/** Returns true if the run is open. A run that continued as new has several executions, and counts as one run. */
async function isRunning(client: Client, { run, key }: LockMemo): Promise<boolean> {
  const found = await describe(client, run)
  return found?.status.name === 'RUNNING' && found.raw.workflowExecutionInfo?.firstRunId === key
}

async function describe(client: Client, id: string, runId?: string) {
  try {
    return await client.workflow.getHandle(id, runId).describe()
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return undefined
    throw error
  }
}
