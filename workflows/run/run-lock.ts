import { CancelledFailure } from '@temporalio/common'
import { type LockAddress, lockLabel, type RunLock } from '../../dsl/program/lock.ts'
import type { LockMemo } from '../contract/lock.ts'
import { failure } from './end-failure.ts'
import { acquireHosts, takeOverHosts } from './host-lock.ts'
import { interruptible } from './interruptible.ts'
import { acquireLock, type Lock, releaseAll, takeOverLock, TakenError, untilFree } from './lock.ts'
import { type LeaseTargets, acquireLeases, releaseLeases, waitForLeaseRelease } from './marks.ts'
import { memoOf } from './run-memo.ts'
import { RunCancelled } from '../interpreter/failure.ts'
import type { RunSession } from './run-session.ts'

export interface LockRequest {
  readonly session: RunSession
  readonly lock: { readonly cluster: string } | RunLock
  /** True if the run has continued as new and its previous execution held the lock. */
  readonly continued: boolean
  /** Undefined if the run does not place lock leases on any hosts. */
  readonly marking: LeaseTargets | undefined
}

/** Releases a run's locks. */
export type Release = () => Promise<void>

/** Acquires a run's locks. If another run holds any of them, this run's memo determines whether it waits or fails. */
export async function holdLock({ session, lock, continued, marking }: LockRequest): Promise<Release> {
  const { id, key, runbook } = session.identity
  const memo: LockMemo = { run: id, key, runbook, by: session.requester, sinceMs: session.startedMs }
  const { acquire, takeOver } = lockingOf(lock, memo)
  const releasing =
    (locks: readonly Lock[]): Release =>
    async () => {
      if (marking) await releaseLeases(marking, memo)
      await releaseAll(locks)
    }
  if (!continued)
    return releasing(await firstLock(session, marking ? withMarks(acquire, marking, memo) : acquire, marking))
  try {
    return releasing(await takeOver())
  } catch (error) {
    throw error instanceof TakenError
      ? locked(error, 'This run lost its lock and stopped between steps.')
      : error
  }
}

type Locking = () => Promise<readonly Lock[]>

function lockingOf(lock: LockRequest['lock'], memo: LockMemo): Record<'acquire' | 'takeOver', Locking> {
  const one = (address: LockAddress) => ({
    acquire: async () => [await acquireLock(address, memo)],
    takeOver: async () => [await takeOverLock(address, memo)],
  })
  if ('cluster' in lock) return one(lock)
  const { name, hosts = [], clusters = [] } = lock
  if (name !== undefined) return one({ name })
  return {
    acquire: () => acquireHosts({ hosts, clusters }, memo),
    takeOver: () => takeOverHosts({ hosts, clusters }, memo),
  }
}

/** Also acquires the lock leases. The run holds no lock while waiting for another Quorate installation. */
const withMarks =
  (acquire: Locking, marking: LeaseTargets, memo: LockMemo): Locking =>
  async () => {
    const locks = await acquire()
    const { holder } = await acquireLeases(marking, memo)
    if (holder === undefined) return locks
    await releaseAll(locks)
    throw new TakenError(holder)
  }

async function firstLock(
  session: RunSession,
  acquire: Locking,
  marking: LeaseTargets | undefined,
): Promise<readonly Lock[]> {
  for (;;) {
    if (session.cancelRequested) {
      throw new CancelledFailure('Cancelled while waiting for the lock. Nothing was changed.')
    }
    try {
      const locks = await acquire()
      session.queued(undefined)
      return locks
    } catch (error) {
      if (!(error instanceof TakenError)) throw error
      if (memoOf().wait !== true && !error.holder.isBrief) throw locked(error, advice)
      session.queued(error.holder)
      const { holder } = error
      await queue(session, () =>
        marking && holder.elsewhere ? waitForLeaseRelease(marking) : untilFree(holder),
      )
    }
  }
}

async function queue(session: RunSession, wait: () => Promise<void>): Promise<void> {
  try {
    await interruptible(session, wait)
  } catch (error) {
    if (!(error instanceof RunCancelled)) throw error
  }
}

const advice =
  'Nothing was changed. Try again after that run finishes, or wait for the lock with `quorate run --wait` or with "@run": {"wait": true} in the input. If that run is waiting for a decision, answer or abort it first.'

function locked({ holder }: TakenError, consequence: string): Error {
  const since = new Date(holder.sinceMs).toISOString()
  const who = `run ${holder.run} (${holder.runbook}), started by ${holder.by} at ${since}`
  const then = holder.elsewhere === undefined ? consequence : `${holder.elsewhere} ${consequence}`
  return failure('ClusterLocked', `${lockLabel(holder)} is locked by ${who}. ${then}`, { holder })
}
