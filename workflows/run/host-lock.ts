import { proxyActivities, sleep } from '@temporalio/workflow'
import { hostLockSlots, type RunLock } from '../../dsl/program/lock.ts'
import type { HostLocks, HostLocksRequest, LockMemo } from '../contract/lock.ts'
import { failure } from './end-failure.ts'
import {
  acquireLock,
  type Lock,
  maxLockAttempts,
  releaseAll,
  takeOverLock,
  TakenError,
  tryLock,
} from './lock.ts'

/**
 * A single workflow locks all of a run's hosts. It occupies one of the numbered slots, and its memo lists the hosts. A
 * run first takes a slot and then reads all other slots, so if two runs share a host, at least one sees the other. A
 * run acquires all of its locks or none, and holds none while waiting, so runs cannot deadlock.
 */

type Activities = { readonly 'quorate.hostLocks': (request: HostLocksRequest) => Promise<HostLocks> }

export const { 'quorate.hostLocks': readHostLocks } = proxyActivities<Activities>({
  summary: 'check host locks',
  startToCloseTimeout: '1m',
  retry: { initialInterval: '300ms', maximumInterval: '5s' },
})

/** Locks the hosts and the clusters that they belong to. Throws `TakenError` if another run holds one of them. */
export async function acquireHosts(lock: RunLock, memo: LockMemo): Promise<readonly Lock[]> {
  const { hosts = [], clusters = [] } = lock
  const { lentBy, ...own } = memo
  const asking = { key: memo.key, ...(lentBy && { partner: lentBy.key }), hosts }
  for (let attempt = 1; ; attempt++) {
    const { holder, free } = await readHostLocks({ ...asking, clusters })
    if (holder && (holder.running || attempt >= maxLockAttempts)) throw new TakenError(holder)
    if (!holder && free === undefined)
      throw failure(
        'RunFailed',
        `${hostLockSlots} runs already hold host locks, which is the maximum. Nothing was changed. Try again when one has finished.`,
      )
    const place =
      holder || free === undefined ? undefined : await tryLock({ place: free }, { ...own, ...lock })
    if (place && (await isAlone(asking))) return withClusters(place, clusters, memo)
    if (place) await releaseAll([place])
    await sleep(100 + Math.floor(Math.random() * 400))
  }
}

/** If conflicting runs take slots at the same time, the one with the lowest key waits for the others to back off. */
async function isAlone(asking: Omit<HostLocksRequest, 'clusters'>): Promise<boolean> {
  for (let attempt = 1; attempt <= 5; attempt++) {
    const { holder } = await readHostLocks({ ...asking, clusters: [] })
    if (!holder || holder.key < asking.key) return !holder
    await sleep('200ms')
  }
  return false
}

async function withClusters(
  place: Lock,
  clusters: readonly string[],
  memo: LockMemo,
): Promise<readonly Lock[]> {
  const locks = [place]
  try {
    for (const cluster of clusters) locks.push(await acquireLock({ cluster }, memo))
    return locks
  } catch (error) {
    await releaseAll(locks)
    throw error
  }
}

/** Takes over the previous execution's locks after the run continues as new. */
export async function takeOverHosts(lock: RunLock, memo: LockMemo): Promise<readonly Lock[]> {
  const { hosts = [], clusters = [] } = lock
  const { own } = await readHostLocks({ key: memo.key, hosts, clusters: [] })
  const places =
    own === undefined
      ? await acquireHosts({ hosts }, { ...memo, clusters })
      : [await takeOverLock({ place: own }, { ...memo, ...lock })]
  return [...places, ...(await Promise.all(clusters.map((cluster) => takeOverLock({ cluster }, memo))))]
}
