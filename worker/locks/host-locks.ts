import { createHash } from 'node:crypto'
import type { Client } from '@temporalio/client'
import { hostLockPlaces, type RunLock } from '../../dsl/program/lock.ts'
import type { HostLocks, HostLocksRequest, LockHolder, LockMemo } from '../../workflows/contract/lock.ts'
import { holderOf, openLock, untilAnswered } from './holder.ts'

/** Reads the locks of hosts. `workflows/run/host-lock.ts` explains their places. */

const places = Array.from({ length: hostLockPlaces }, (_, index) => index + 1)

/** The run that each place had when this worker last read it. It only says where to look first. */
const lastSeen = new Map<number, string | undefined>()

async function readPlace(client: Client, place: number): Promise<LockMemo | undefined> {
  const lock = await openLock(client, { place })
  lastSeen.set(place, lock?.memo.run)
  return lock?.memo
}

/** Finds a run that keeps this one from its hosts or their clusters, and a place for this one. */
export async function readHostLocks(client: Client, request: HostLocksRequest): Promise<HostLocks> {
  const all = await Promise.all(
    places.map(async (place) => ({ place, memo: await readPlace(client, place) })),
  )
  const own = all.find(({ memo }) => memo?.key === request.key)?.place
  // Runs with the same first host ask for the same place, and Temporal gives it to one of them.
  const from =
    createHash('sha256')
      .update(request.hosts[0] ?? '')
      .digest()
      .readUInt32BE() % hostLockPlaces
  const free = [...all.slice(from), ...all.slice(0, from)].find(({ memo }) => memo === undefined)?.place
  const wanted = new Set(request.hosts)
  const [first] = all
    .flatMap(({ place, memo }) => {
      const host = memo?.key === request.key ? undefined : memo?.hosts?.find((one) => wanted.has(one))
      return memo === undefined || host === undefined ? [] : [{ place, memo, host }]
    })
    .toSorted((a, b) => (a.memo.key < b.memo.key ? -1 : 1))
  const holder = first
    ? { ...(await holderOf(client, { place: first.place }, first.memo)), hosts: [first.host] }
    : await findClusterHolder(client, request.clusters)
  return { ...(holder && { holder }), ...(own !== undefined && { own }), ...(free !== undefined && { free }) }
}

async function findClusterHolder(
  client: Client,
  clusters: readonly string[],
): Promise<LockHolder | undefined> {
  const all = await Promise.all(
    clusters.map(async (cluster) => ({ cluster, lock: await openLock(client, { cluster }) })),
  )
  const first = all.find(({ lock }) => lock !== undefined)
  return first?.lock && holderOf(client, { cluster: first.cluster }, first.lock.memo)
}

/**
 * Returns the hosts that a run has locked now, or undefined if it has no place. Retries until the signal aborts while
 * the server does not answer.
 */
export async function readLockedHosts(
  client: Client,
  run: string,
  signal: AbortSignal,
): Promise<RunLock | undefined> {
  for (const asked of [places.filter((place) => lastSeen.get(place) === run), places]) {
    const memos = await untilAnswered(
      () => Promise.all(asked.map((place) => readPlace(client, place))),
      signal,
    )
    const own = memos.find((memo) => memo?.run === run)
    if (own) return { hosts: own.hosts ?? [], clusters: own.clusters ?? [] }
  }
  return undefined
}
