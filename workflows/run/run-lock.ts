import { CancelledFailure } from '@temporalio/common'
import { condition } from '@temporalio/workflow'
import { defined } from '../../dsl/util/json.ts'
import { borrowFrom, giveBack } from './borrowing.ts'
import { openLending } from './lending.ts'
import { type LockAddress, lockLabel, type RunLock } from '../../dsl/program/lock.ts'
import type { LockHolder, LockMemo } from '../contract/lock.ts'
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

/** Releases a run's locks. `outcome` says how the run ends. */
export type Release = (outcome: string) => Promise<void>

/**
 * Acquires a run's locks. If another run holds any of them, this run's memo determines whether it waits, fails or
 * borrows them. Notes in `session.loaded` if the run goes on `under` or `beside` a waiting run.
 */
export async function holdLock({ session, lock, continued, marking }: LockRequest): Promise<Release> {
  const { id, key, runbook } = session.identity
  const memo: LockMemo = {
    run: id,
    key,
    runbook,
    by: session.requester,
    sinceMs: Math.max(session.startedMs, session.loaded?.scheduled?.atMs ?? 0),
  }
  const own = () => lockingOf(lock, { ...memo, ...defined({ lentBy: session.loaded?.under }) })
  const acquire = () => (marking ? withMarks(own().acquire, marking, memo) : own().acquire)()
  const backupLock = { name: `backups of ${lockLabel(lock)}` }
  let locks: readonly Lock[]
  try {
    if (!continued) locks = await firstLock(session, acquire, marking, () => besideLock(backupLock, memo))
    else if (session.loaded?.beside === undefined) locks = await own().takeOver()
    else locks = await besideLock(backupLock, memo, takeOverLock)
  } catch (error) {
    throw error instanceof TakenError
      ? locked(error, 'This run lost its lock and stopped between steps.')
      : error
  }
  const { beside, under } = session.loaded ?? {}
  const takeBack = async (): Promise<void> => {
    locks = await whenFree(own().takeOver)
    if (marking) await acquireLeases(marking, memo)
  }
  if (beside === undefined) openLending(session, takeBack)
  return async (outcome) => {
    if (session.lentTo) await condition(() => session.lentTo === undefined)
    if (marking && beside === undefined) await releaseLeases(marking, memo)
    await releaseAll(locks)
    if (under) await giveBack(under, session, outcome)
  }
}

/** Keeps the backups beside a waiting run apart. No runbook can choose this name, because it has spaces. */
async function besideLock(
  address: LockAddress,
  memo: LockMemo,
  take = acquireLock,
): Promise<readonly Lock[]> {
  try {
    return [await take(address, memo)]
  } catch (error) {
    if (error instanceof TakenError && error.holder.idle) return []
    throw error
  }
}

/** Another run can hold a lent lock only if someone has terminated the lock workflow. */
async function whenFree(take: Locking): Promise<readonly Lock[]> {
  for (;;) {
    try {
      return await take()
    } catch (error) {
      if (!(error instanceof TakenError)) throw error
      await untilFree(error.holder)
    }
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
  acquireBeside: Locking,
): Promise<readonly Lock[]> {
  for (let waiting: string | undefined; ;) {
    if (session.cancelRequested) {
      throw new CancelledFailure('Cancelled while waiting for the lock. Nothing was changed.')
    }
    const { isBackup, under, scheduled } = session.loaded ?? {}
    try {
      const locks = await (waiting === undefined ? acquire() : acquireBeside())
      if (waiting !== undefined) session.amend({ beside: waiting })
      session.queued(undefined)
      return locks
    } catch (error) {
      if (!(error instanceof TakenError)) throw error
      const { holder } = error
      waiting = isBackup && holder.idle ? holder.run : undefined
      if (waiting !== undefined) continue
      if (holder.run === memoOf().under && !holder.elsewhere && !under) {
        session.amend({ under: await borrowFrom(holder, session) })
        continue
      }
      if (under || (memoOf().wait !== true && !scheduled && !holder.isBrief))
        throw locked(error, adviceFor(holder))
      session.queued(holder)
      await queue(session, () =>
        marking && holder.elsewhere
          ? waitForLeaseRelease(marking)
          : untilFree(holder, isBackup && { idle: true }),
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

const adviceFor = ({ run, idle, lentBy }: LockHolder): string =>
  lentBy
    ? `Nothing was changed. That run is a remedy under the lock of run ${lentBy.run}. Let it finish, or end it: \`quorate show ${run}\`.`
    : idle === 'waiting'
      ? `Nothing was changed. That run is waiting: decide on it (\`quorate show ${run}\`), or repair the cluster under its lock with \`--under ${run}\` or with "@run": {"under": "${run}"} in the input.`
      : 'Nothing was changed. Try again after that run finishes, or wait for the lock with `quorate run --wait` or with "@run": {"wait": true} in the input.'

function locked({ holder }: TakenError, consequence: string): Error {
  const since = new Date(holder.sinceMs).toISOString()
  const who = `run ${holder.run} (${holder.runbook}), started by ${holder.by} at ${since}`
  const then = holder.elsewhere === undefined ? consequence : `${holder.elsewhere} ${consequence}`
  return failure('ClusterLocked', `${lockLabel(holder)} is locked by ${who}. ${then}`, { holder })
}
