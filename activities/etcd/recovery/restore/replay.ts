import type { SegmentContent } from '../../backup/continuous/piece.ts'
import { allKeys, type Keyspace, type KeyWrite, noLease } from '../../access/client/keyspace.ts'
import type { GrantedLeases } from '../../access/temporary/granted-leases.ts'
import { forEachLease, rewrite, writeAll } from '../../applications/leases/rewrite.ts'

/**
 * Advances a temporary etcd from its snapshot's revision to a later one. A lease that expired during the replay would
 * delete keys that existed at the target revision. Leases are therefore attached only in the last step, and the caller
 * checks that none has expired since.
 */

export interface Replaying {
  readonly keyspace: Keyspace
  /** The leases of the snapshot. */
  readonly granted: GrantedLeases
  /** The revision of the snapshot. */
  readonly from: number
  readonly changes: AsyncIterable<SegmentContent>
  /** The minimum TTL for any lease. */
  readonly leastSeconds: number
  readonly onProgress: (revision: number) => void
  /** Counts the keys. */
  readonly count: () => Promise<number>
}

export type Replayed = Awaited<ReturnType<typeof replay>>

/** Used if the backup has no TTL for a lease. The value is generous, because holding a lock too long loses no data. */
const unknownLeaseSeconds = 3600
/** Within a batch of this size, only the last change to each key is applied. */
const batchBytes = 32 * 2 ** 20

/** Returns the expected number of keys, and some of the most recently written keys in base64. */
export async function replay(replaying: Replaying) {
  const { keyspace, from, changes, leastSeconds, onProgress, count } = replaying
  const seconds = new Map(replaying.granted)
  /** The lease of each key that has one. */
  const leased = new Map<string, string>()
  for await (const { key, lease } of keyspace.list(allKeys, from))
    if (lease !== noLease) leased.set(key.toString('base64'), lease)
  await rewrite(keyspace, [...leased.keys()], { revision: from, lease: () => noLease })
  let [batch, bytes, lastKeys]: [Map<string, string | undefined>, number, string[]] = [new Map(), 0, []]
  const flush = async (): Promise<void> => {
    await writeAll(keyspace, Array.from(batch, writeOf))
    lastKeys = [...lastKeys, ...batch.keys()].slice(-500)
    ;[batch, bytes] = [new Map(), 0]
  }
  for await (const { revisions, leases } of changes) {
    for (const [id, granted] of Object.entries(leases)) seconds.set(id, granted)
    for (const [key, value, lease = noLease] of revisions.flatMap(({ events }) => events)) {
      batch.delete(key)
      batch.set(key, value)
      bytes += key.length + (value?.length ?? 0) + 100
      if (lease === noLease) leased.delete(key)
      else leased.set(key, lease)
    }
    if (bytes > batchBytes) await flush()
    onProgress(revisions.at(-1)?.revision ?? from)
  }
  await flush()
  const keys = await count()
  await attachLeases(keyspace, leased, (id) => Math.max(leastSeconds, seconds.get(id) || unknownLeaseSeconds))
  return { keys, lastKeys }
}

const writeOf = ([key, value]: [string, string | undefined]): KeyWrite => ({
  key: Buffer.from(key, 'base64'),
  value: value === undefined ? undefined : Buffer.from(value, 'base64'),
})

/** Reattaches leases to their keys, short leases last. */
async function attachLeases(
  keyspace: Keyspace,
  leased: ReadonlyMap<string, string>,
  secondsOf: (lease: string) => number,
): Promise<void> {
  const { revision } = await keyspace.now()
  const isLong = (id: string): boolean => secondsOf(id) >= 600
  for (const long of [true, false]) {
    const entries = [...leased].filter(([, id]) => isLong(id) === long)
    const ids = new Set(entries.map(([, id]) => id))
    const renew = (id: string) => keyspace.revokeLease(id).then(() => keyspace.grantLease(secondsOf(id), id))
    await forEachLease([...ids], renew)
    const keys = entries.map(([key]) => key)
    await rewrite(keyspace, keys, { revision, lease: (key) => leased.get(key) ?? noLease })
  }
}
