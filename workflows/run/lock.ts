import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common'
import {
  CancellationScope,
  condition,
  type ChildWorkflowHandle,
  defineSignal,
  ParentClosePolicy,
  proxyActivities,
  setHandler,
  sleep,
  startChild,
  WorkflowIdReusePolicy,
} from '@temporalio/workflow'
import { type LockAddress, lockId, lockLabel } from '../../dsl/program/lock.ts'
import type { LockHolder, LockMemo } from '../contract/lock.ts'
import type { HolderRequest } from '../contract/run-api.ts'

export type LockWorkflow = typeof quorateLock
export type Lock = ChildWorkflowHandle<LockWorkflow>

const releaseLock = defineSignal('release')

type HolderActivities = { readonly 'quorate.holder': (request: HolderRequest) => Promise<LockHolder | null> }

/** Looks up a lock's holder. The activity has a short timeout and is retried until a worker responds. */
const { 'quorate.holder': askHolder } = proxyActivities<HolderActivities>({
  startToCloseTimeout: '20s',
  retry: { initialInterval: '300ms', maximumInterval: '5s' },
})

const { 'quorate.holder': awaitClosed } = proxyActivities<HolderActivities>({
  summary: 'wait for the lock',
  startToCloseTimeout: '1h',
  heartbeatTimeout: '10s',
  retry: { initialInterval: '300ms', maximumInterval: '5s' },
})

const orphanCheckEvery = '5s'

/**
 * The lock on a cluster, a name or a run's hosts. It is held for as long as this workflow runs, because Temporal allows
 * only one running workflow per ID. Its parent is the run that holds the lock.
 *
 * Temporal requests cancellation of this workflow when the parent's execution closes. That also happens when the run
 * continues as new, so this workflow exits only if the run itself has finished. The new execution replaces this
 * workflow using `TERMINATE_IF_RUNNING`. The server does that in one transaction, so the lock is never released in
 * between.
 */
export async function quorateLock(lock: string | LockAddress): Promise<void> {
  const address = typeof lock === 'string' ? { cluster: lock } : lock
  const requested = { release: false, cancel: false }
  setHandler(releaseLock, () => void (requested.release = true))
  CancellationScope.current().cancelRequested.catch(() => void (requested.cancel = true))
  await CancellationScope.nonCancellable(async () => {
    await condition(() => requested.release || requested.cancel)
    while (!requested.release && (await readHolder(address))?.running === true)
      await condition(() => requested.release, orphanCheckEvery)
  })
}

const readHolder = (address: LockAddress, more?: Pick<HolderRequest, 'idle'>): Promise<LockHolder | null> =>
  askHolder({ ...address, untilFree: false, ...more })

/** The locks that this run has taken from a lender. They go back to that run instead of being released. */
const borrowed = new WeakSet<Lock>()

/** Throws `TakenError` if another run holds the lock, unless that is the run in `lentBy`. */
export async function acquireLock(address: LockAddress, { lentBy, ...memo }: LockMemo): Promise<Lock> {
  for (let attempt = 1; ; attempt++) {
    const lock = await tryLock(address, memo)
    if (lock) return lock
    const holder = await readHolder(address, { idle: true })
    if (lentBy && holder?.key === lentBy.key) return replaceLock(address, { ...memo, lentBy })
    if (holder && (holder.running || attempt >= maxLockAttempts)) throw new TakenError(holder)
    await sleep(holder ? '500ms' : '50ms')
  }
}

/** Takes over the previous execution's lock after the run continues as new, or takes it back from a remedy. */
export async function takeOverLock(
  address: LockAddress,
  { lentBy: _lentBy, ...memo }: LockMemo,
): Promise<Lock> {
  const holder = await readHolder(address)
  if (!holder) return acquireLock(address, memo)
  const { key, lentBy } = holder
  if (key !== memo.key && lentBy?.key !== memo.key) throw new TakenError(holder)
  return replaceLock(address, { ...memo, ...(key === memo.key && lentBy && { lentBy }) })
}

async function replaceLock(address: LockAddress, memo: LockMemo): Promise<Lock> {
  const lock = await tryLock(address, memo, WorkflowIdReusePolicy.TERMINATE_IF_RUNNING)
  if (lock && memo.lentBy) borrowed.add(lock)
  return lock ?? acquireLock(address, memo)
}

/** Waits until the holder releases its lock, or with `idle` until it only waits. Another run may acquire it first. */
export async function untilFree(
  { cluster, name, place = 0 }: LockHolder,
  more?: Pick<HolderRequest, 'idle'>,
): Promise<void> {
  const address = cluster !== undefined ? { cluster } : name !== undefined ? { name } : { place }
  await awaitClosed({ ...address, untilFree: true, ...more })
}

export async function releaseAll(locks: readonly Lock[]): Promise<void> {
  await Promise.all(locks.filter((lock) => !borrowed.has(lock)).map(release))
}

async function release(lock: Lock): Promise<void> {
  try {
    await lock.signal(releaseLock)
    await lock.result()
  } catch {
    // The lock workflow has already finished, so the lock is free.
  }
}

export class TakenError extends Error {
  override readonly name = 'TakenError'
  readonly holder: LockHolder

  constructor(holder: LockHolder) {
    super(holder.run)
    this.holder = holder
  }
}

/**
 * How many times to try for a lock. A terminated run's lock lingers briefly, until the server cancels the lock
 * workflow.
 */
export const maxLockAttempts = 20

/** Returns undefined if the lock is taken. */
export async function tryLock(
  address: LockAddress,
  memo: LockMemo,
  workflowIdReusePolicy: WorkflowIdReusePolicy = WorkflowIdReusePolicy.ALLOW_DUPLICATE,
): Promise<Lock | undefined> {
  try {
    return await startChild<LockWorkflow>('quorateLock', {
      workflowId: lockId(address),
      args: ['cluster' in address ? address.cluster : address],
      memo: { ...memo },
      parentClosePolicy: ParentClosePolicy.REQUEST_CANCEL,
      workflowIdReusePolicy,
      staticSummary: `lock on ${lockLabel({ ...memo, ...address })}, held by ${memo.run}`,
    })
  } catch (error) {
    if (error instanceof WorkflowExecutionAlreadyStartedError) return undefined
    throw error
  }
}
