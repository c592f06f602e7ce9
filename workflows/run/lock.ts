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

const readHolder = (address: LockAddress): Promise<LockHolder | null> =>
  askHolder({ ...address, untilFree: false })

/** Throws `TakenError` if another run holds the lock. */
export async function acquireLock(address: LockAddress, memo: LockMemo): Promise<Lock> {
  for (let attempt = 1; ; attempt++) {
    const lock = await tryLock(address, memo)
    if (lock) return lock
    const holder = await readHolder(address)
    if (holder && (holder.running || attempt >= maxLockAttempts)) throw new TakenError(holder)
    await sleep(holder ? '500ms' : '50ms')
  }
}

/** Takes over the previous execution's lock after the run continues as new. */
export async function takeOverLock(address: LockAddress, memo: LockMemo): Promise<Lock> {
  const holder = await readHolder(address)
  if (!holder) return acquireLock(address, memo)
  if (holder.key !== memo.key) throw new TakenError(holder)
  const lock = await tryLock(address, memo, WorkflowIdReusePolicy.TERMINATE_IF_RUNNING)
  return lock ?? acquireLock(address, memo)
}

/** Waits until the holder releases its lock. Another run may acquire it first. */
export async function untilFree({ cluster, name, place = 0 }: LockHolder): Promise<void> {
  const address = cluster !== undefined ? { cluster } : name !== undefined ? { name } : { place }
  await awaitClosed({ ...address, untilFree: true })
}

export async function releaseAll(locks: readonly Lock[]): Promise<void> {
  await Promise.all(locks.map(release))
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
