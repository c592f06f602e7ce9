import type { Client } from '@temporalio/client'
import { sha256 } from '../../audit/record/chain.ts'
import { hostLockSlots, type RunLock } from '../../dsl/program/lock.ts'
import type { HostLocks, HostLocksRequest, LockHolder, LockMemo } from '../../workflows/contract/lock.ts'
import { holderOf, openLock, retryUntilResponse } from './holder.ts'

/** Reads host locks. `workflows/run/host-lock.ts` explains the slots (`place`) they are stored in. */

const places = Array.from({ length: hostLockSlots }, (_, index) => index + 1)

/** The run last seen in each slot. Used only as a hint for which slot to check first. */
const lastSeen = new Map<number, string | undefined>()

async function readPlace(client: Client, place: number): Promise<LockMemo | undefined> {
  const lock = await openLock(client, { place })
  lastSeen.set(place, lock?.memo.run)
  return lock?.memo
}

/** Finds any other run that has locked the requested hosts or their clusters, and a free slot for this run. */
export async function readHostLocks(client: Client, request: HostLocksRequest): Promise<HostLocks> {
  const all = await Promise.all(
    places.map(async (place) => ({ place, memo: await readPlace(client, place) })),
  )
  const own = all.find(({ memo }) => memo?.key === request.key)?.place
  // Runs with the same first host request the same slot, and Temporal grants it to only one of them.
  const from = Number.parseInt(sha256(request.hosts[0] ?? '').slice(0, 8), 16) % hostLockSlots
  const free = [...all.slice(from), ...all.slice(0, from)].find(({ memo }) => memo === undefined)?.place
  const wanted = new Set(request.hosts)
  const [first] = all
    .flatMap(({ place, memo }) => {
      const isOwn = memo?.key === request.key || memo?.key === request.partner
      const host = isOwn ? undefined : memo?.hosts?.find((one) => wanted.has(one))
      return memo === undefined || host === undefined ? [] : [{ place, memo, host }]
    })
    .toSorted((a, b) => (a.memo.key < b.memo.key ? -1 : 1))
  const holder = first
    ? { ...(await holderOf(client, { place: first.place }, first.memo, true)), hosts: [first.host] }
    : await findClusterHolder(client, request)
  return { ...(holder && { holder }), ...(own !== undefined && { own }), ...(free !== undefined && { free }) }
}

async function findClusterHolder(
  client: Client,
  { clusters, partner }: HostLocksRequest,
): Promise<LockHolder | undefined> {
  const all = await Promise.all(
    clusters.map(async (cluster) => ({ cluster, lock: await openLock(client, { cluster }) })),
  )
  const first = all.find(({ lock }) => lock !== undefined && lock.memo.key !== partner)
  return first?.lock && holderOf(client, { cluster: first.cluster }, first.lock.memo, true)
}

/**
 * Returns the hosts that a run currently has locked, or undefined if it holds no slot. While the server is
 * unreachable, retries until the signal aborts.
 */
export async function readLockedHosts(
  client: Client,
  run: string,
  signal: AbortSignal,
): Promise<RunLock | undefined> {
  for (const asked of [places.filter((place) => lastSeen.get(place) === run), places]) {
    const memos = await retryUntilResponse(
      () => Promise.all(asked.map((place) => readPlace(client, place))),
      signal,
    )
    const own = memos.find((memo) => memo?.run === run)
    if (own) return { hosts: own.hosts ?? [], clusters: own.clusters ?? [] }
  }
  return undefined
}
