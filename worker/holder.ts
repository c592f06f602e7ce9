import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, WorkflowNotFoundError } from '@temporalio/client'
import type { LockHolder, LockMemo } from '../workflows/contract/lock.ts'
import type { HolderRequest } from '../workflows/contract/run-api.ts'

export interface HolderWait {
  readonly signal: AbortSignal
  heartbeat(): void
}

const pollMs = 300

/**
 * Returns the run that holds a cluster's lock, or null. With `untilFree`, it first waits until the present holder has
 * released the lock.
 */
export async function findLockHolder(
  client: Client,
  { cluster, untilFree }: HolderRequest,
  waiting: HolderWait,
): Promise<LockHolder | null> {
  let lock = await openLock(client, cluster)
  const awaited = untilFree ? lock?.runId : undefined
  while (lock && lock.runId === awaited) {
    waiting.heartbeat()
    await sleep(pollMs, undefined, { signal: waiting.signal })
    lock = await openLock(client, cluster)
  }
  return lock ? { ...lock.memo, cluster, running: await isRunning(client, lock.memo) } : null
}

/**
 * Returns a sentence if the run does not hold the cluster's lock, and undefined if it does. Retries until the signal
 * aborts while the server does not answer.
 */
export async function whyUnlocked(
  client: Client,
  { cluster, run }: { readonly cluster: string; readonly run: string },
  signal: AbortSignal,
): Promise<string | undefined> {
  const holder = await untilAnswered(() => openLock(client, cluster), signal)
  if (holder?.memo.run === run) return undefined
  const now = holder
    ? `${holder.memo.run}, started by ${holder.memo.by}, holds it`
    : 'nobody holds it, so the lock was ended by hand or never taken'
  return `${run || 'The caller'} does not hold the lock of ${cluster}; ${now}. Start a new run after you have found out why.`
}

async function untilAnswered<Answer>(ask: () => Promise<Answer>, signal: AbortSignal): Promise<Answer> {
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

async function openLock(client: Client, cluster: string): Promise<OpenLock | undefined> {
  const found = await describe(client, `quorate-lock/${cluster}`)
  if (found?.status.name !== 'RUNNING') return undefined
  const { run, key, runbook, by, sinceMs } = { ...nobody, ...found.memo }
  return { runId: found.runId, memo: { run, key, runbook, by, sinceMs } }
}

const nobody: LockMemo = { run: 'unknown', key: '', runbook: 'unknown', by: 'unknown', sinceMs: 0 }

/** Returns true if the run is open. A run that continued as new has several executions, and counts as one run. */
async function isRunning(client: Client, { run, key }: LockMemo): Promise<boolean> {
  const found = await describe(client, run)
  return found?.status.name === 'RUNNING' && found.raw.workflowExecutionInfo?.firstRunId === key
}

async function describe(client: Client, id: string) {
  try {
    return await client.workflow.getHandle(id).describe()
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return undefined
    throw error
  }
}
