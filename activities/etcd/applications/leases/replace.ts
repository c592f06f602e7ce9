import { z } from 'zod'
import { collect, inOrder } from '../../../common/in-order.ts'
import { allKeys, type Keyspace, noLease } from '../../access/client/keyspace.ts'
import type { GrantedLeases } from '../../access/temporary/granted-leases.ts'
import { holdWrites, type KnownServers, unplacedHosts } from '../patroni/hold.ts'
import { findPatroni, patroniPrefixOf } from '../patroni/state.ts'
import { censusOf } from './census.ts'
import { forEachLease, rewrite, writeAll } from './rewrite.ts'

/**
 * Moves the leased keys in a temporary etcd to new leases, whose IDs no client has. Leases keep expiring meanwhile, so
 * the keys are read at the revision with which etcd started.
 */

export const newLease = z.strictObject({
  id: z.string().describe('ID of the new lease, in decimal'),
  seconds: z.int().describe('The TTL of the leases that it replaces'),
})

/** etcd deletes the keys of a lease in one revision, which every watcher must be able to receive. */
const keysPerLease = 1000
/** The shortest leases are listed for `leases.end`. The others simply expire. */
const mostListed = 500

export type LeasedData = Awaited<ReturnType<typeof readLeasedData>>

/** `startedMs` is a time before etcd started. */
export async function readLeasedData(
  keyspace: Keyspace,
  granted: GrantedLeases,
  revision: number,
  startedMs: number,
  known: KnownServers,
) {
  // A lease that has already expired cannot have been longer than this.
  const expiredSeconds = Math.ceil((Date.now() - startedMs) / 1000)
  const leased: { readonly key: Buffer; readonly seconds: number }[] = []
  const candidates: Buffer[] = []
  let keys = 0
  for await (const { key, lease } of keyspace.list(allKeys, revision)) {
    keys++
    // Copy the key, because it shares its memory with the whole page.
    if (lease !== noLease)
      leased.push({ key: Buffer.from(key), seconds: granted.get(lease) ?? expiredSeconds })
    if (patroniPrefixOf(key) !== undefined) candidates.push(Buffer.from(key))
  }
  const patroni = await findPatroni(
    keyspace,
    candidates,
    revision,
    known.flatMap(({ prefix }) => prefix || []),
  )
  const census = censusOf(
    leased.map(({ key }) => key),
    patroni,
  )
  return {
    revision,
    keys,
    leases: [...granted.keys()],
    leased,
    patroni,
    census,
    known,
    unplaced: unplacedHosts(known, patroni),
  }
}

/**
 * Replaces the leases and puts Patroni on hold. No new lease is shorter than `leastSeconds`, so none expires if the
 * caller finishes within that time.
 */
export async function replaceLeases(keyspace: Keyspace, data: LeasedData, leastSeconds: number) {
  const { revision, leased, patroni, known } = data
  const holds = (
    await collect(inOrder(patroni, 8, (one) => holdWrites(keyspace, one, revision, known)))
  ).flat()
  const ofPatroni = new Set(holds.map(({ key }) => key.toString('base64')))
  const groups: { readonly seconds: number; readonly keys: string[] }[] = []
  for (const { key, seconds } of leased.toSorted((a, b) => b.seconds - a.seconds)) {
    const [name, last] = [key.toString('base64'), groups.at(-1)]
    if (ofPatroni.has(name)) continue
    if (last?.seconds === seconds && last.keys.length < keysPerLease) last.keys.push(name)
    else groups.push({ seconds, keys: [name] })
  }
  await writeAll(keyspace, holds)
  const leases: z.output<typeof newLease>[] = []
  let intactUntilMs = Infinity
  for (const { seconds, keys } of groups) {
    const ttl = Math.max(seconds, leastSeconds)
    intactUntilMs = Math.min(intactUntilMs, Date.now() + ttl * 1000)
    const id = await keyspace.grantLease(ttl)
    await rewrite(keyspace, keys, { revision, lease: () => id })
    leases.push({ id, seconds })
  }
  await forEachLease(data.leases, (id) => keyspace.revokeLease(id))
  return { leases: leases.toReversed().slice(0, mostListed), intactUntilMs }
}
