import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '@temporalio/client'
import { backupRequester } from '../../dsl/policy/signed.ts'
import { systemOf } from '../../dsl/systems.ts'
import { type LockAddress, lockId, lockLabel } from '../../dsl/program/lock.ts'
import type { LockHolder, LockMemo } from '../../workflows/contract/lock.ts'
import { defined } from '../../dsl/util/json.ts'
import { withResponseTimeout } from '../monitoring/answer-within.ts'
import type { HolderRequest, RunStatus } from '../../workflows/contract/run-api.ts'
import { describeActiveRun, describeWorkflow } from './describe.ts'

export interface HolderWait {
  readonly signal: AbortSignal
  heartbeat(): void
}

const pollMs = 300

/**
 * Returns the run that holds a lock, or null. With `untilFree`, first waits for the current holder to release it.
 */
export async function findLockHolder(
  client: Client,
  { untilFree, idle, ...address }: HolderRequest,
  waiting: HolderWait,
): Promise<LockHolder | null> {
  let lock = await openLock(client, address)
  const awaited = untilFree ? lock?.runId : undefined
  for (let polls = 1; lock && lock.runId === awaited; polls++) {
    waiting.heartbeat()
    await sleep(pollMs, undefined, { signal: waiting.signal })
    if (idle && polls % 10 === 0 && (await readStatus(client, lock.memo))?.idle) break
    lock = await openLock(client, address)
  }
  return lock ? holderOf(client, address, lock.memo, idle) : null
}

/** A lock that a remedy has borrowed belongs to the lender again as soon as the remedy has ended. */
export async function holderOf(
  client: Client,
  address: LockAddress,
  memo: LockMemo,
  asksIfIdle = false,
): Promise<LockHolder> {
  const { run, key, runbook, by, sinceMs, lentBy } = memo
  const running = (await describeActiveRun(client, run, key)) !== undefined
  if (!running && lentBy) return holderOf(client, address, lentBy, asksIfIdle)
  const status = running && asksIfIdle ? await readStatus(client, memo) : undefined
  const idle = status?.lentTo ? undefined : status?.idle
  return {
    run,
    key,
    runbook,
    by,
    sinceMs,
    ...address,
    running,
    ...brevityOf(memo),
    ...defined({ lentBy, idle }),
  }
}

/** Returns the status of an active run, or undefined if it has ended or does not respond. */
export async function readStatus(client: Client, { run, key }: Pick<LockMemo, 'run' | 'key'>) {
  if ((await describeActiveRun(client, run, key)) === undefined) return undefined
  const query = () => client.workflow.getHandle(run).query<RunStatus>('status')
  return withResponseTimeout(10_000, query).catch(() => undefined)
}

/** Returns the run that holds a cluster's lock while it waits for a person. */
export async function findWaitingRun(client: Client, cluster: string): Promise<RunStatus | undefined> {
  const lock = await openLock(client, { cluster })
  const status = lock && (await readStatus(client, lock.memo))
  return status?.idle === 'waiting' ? status : undefined
}

/** `quorate install` starts its first backups as `scheduler`. */
export const brevityOf = ({ runbook, by }: Pick<LockMemo, 'runbook' | 'by'>): Pick<LockHolder, 'isBrief'> =>
  runbook === systemOf().runbooks.backup && [backupRequester, 'scheduler'].includes(by)
    ? { isBrief: true }
    : {}

/**
 * Returns an error message if the run does not hold the lock, or undefined if it does. While the server is
 * unreachable, retries until the signal aborts.
 */
export async function whyUnlocked(
  client: Client,
  { lock, run }: { readonly lock: LockAddress; readonly run: string },
  signal: AbortSignal,
): Promise<string | undefined> {
  const holder = await retryUntilResponse(() => openLock(client, lock), signal)
  if (holder?.memo.run === run) return undefined
  const now = holder
    ? `${holder.memo.run}, started by ${holder.memo.by}, holds it`
    : 'no run holds it, so it was terminated manually or never acquired'
  return `${run || 'The caller'} does not hold the lock on ${'place' in lock ? 'its hosts' : lockLabel(lock)}; ${now}. Find the cause, then start a new run.`
}

export async function retryUntilResponse<Answer>(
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

export async function openLock(client: Client, address: LockAddress) {
  let found = await describeWorkflow(client, lockId(address))
  // A run that continues as new terminates and replaces its lock. The response may describe the old lock.
  for (let former; found?.status.name === 'TERMINATED' && found.runId !== former;) {
    former = found.runId
    found = await describeWorkflow(client, lockId(address))
  }
  if (found?.status.name !== 'RUNNING') return undefined
  const memo: LockMemo = { ...nobody, ...found.memo }
  return { runId: found.runId, memo }
}

/** The locks on this worker's Temporal server. */
export type OwnLocks = ReturnType<typeof ownLocks>

/** Reads the cluster locks held by runs on a task queue. `counts` filters out runs that were not admitted. */
export const ownLocks = (
  client: Client,
  taskQueue: string,
  counts?: (key: string, cluster: string) => Promise<boolean>,
) => ({
  /** Lists the locked clusters. The list may be slightly out of date. */
  async clusters(): Promise<readonly string[]> {
    const prefix = lockId({ cluster: '' })
    const query = `WorkflowType = "quorateLock" AND ExecutionStatus = "Running" AND TaskQueue = ${JSON.stringify(taskQueue)}`
    const clusters: string[] = []
    for await (const { workflowId } of client.workflow.list({ query }))
      if (workflowId.startsWith(prefix)) clusters.push(workflowId.slice(prefix.length))
    return clusters
  },
  async holder(cluster: string) {
    const memo = (await openLock(client, { cluster }))?.memo
    return memo && (await counts?.(memo.key, cluster)) === false ? undefined : memo
  },
  /** Returns true if the run, active or finished, belongs to this server, which rejects a run ID that is not a UUID. */
  knows: async ({ run, key }: Pick<LockMemo, 'run' | 'key'>) =>
    /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(key) &&
    run !== '' &&
    (await describeWorkflow(client, run, key)) !== undefined,
})

const nobody: LockMemo = { run: 'unknown', key: '', runbook: 'unknown', by: 'unknown', sinceMs: 0 }
