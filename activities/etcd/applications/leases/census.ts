import { z } from 'zod'
import { ActionError } from '../../../common/failure.ts'
import { collect, inOrder } from '../../../common/in-order.ts'
import { keyText } from '../../access/client/key-names.ts'
import type { Keyspace } from '../../access/client/keyspace.ts'
import { findPatroni, type PatroniCluster, patroniName } from '../patroni/state.ts'

export const leaseCensus = z.object({
  keys: z.int().describe('Number of keys that have a lease'),
  prefixes: z
    .array(z.object({ prefix: z.string(), keys: z.int() }))
    .describe('The five prefixes that have the most of them, quoted for display'),
  patroni: z.array(z.string()).describe('The first 20 Patroni clusters, as /NAMESPACE/SCOPE'),
})

export type LeaseCensus = z.output<typeof leaseCensus>

/** Groups leased keys by the first two segments of their paths. */
export function censusOf(leased: readonly Buffer[], patroni: readonly PatroniCluster[]): LeaseCensus {
  const counts = new Map<string, number>()
  for (const key of leased) {
    const name = key.toString('latin1')
    const prefix = /^\/?(?:[^/]+\/){1,2}/.exec(name)?.[0] ?? name
    counts.set(prefix, (counts.get(prefix) ?? 0) + 1)
  }
  const largest = [...counts].toSorted(([a, ofA], [b, ofB]) => ofB - ofA || (a < b ? -1 : 1)).slice(0, 5)
  return {
    keys: leased.length,
    prefixes: largest.map(([prefix, keys]) => ({ prefix: keyText(Buffer.from(prefix, 'latin1')), keys })),
    patroni: patroni.slice(0, 20).map(patroniName),
  }
}

/** Each lease costs a request to the leader. */
const mostLeases = 5000

/** Reads the leased keys of a serving cluster, and finds the running Patroni clusters by them. */
export async function readLeased(keyspace: Keyspace) {
  const leases = await keyspace.leases()
  if (leases.length > mostLeases)
    throw new ActionError(`The cluster has ${leases.length} leases, and at most ${mostLeases} are examined.`)
  const keys = (await collect(inOrder(leases, 32, (id) => keyspace.leaseKeys(id)))).flat()
  const patroni = await findPatroni(keyspace, keys, 0)
  return { patroni, census: censusOf(keys, patroni) }
}
