import { isUtf8 } from 'node:buffer'
import { z } from 'zod'
import { isRecord, recordOf } from '../../../dsl/util/json.ts'
import { oneLine } from '../../../dsl/util/text.ts'
import { jsonIn } from '../../common/as-json.ts'
import { ActionError } from '../../common/failure.ts'
import { collect, inOrder } from '../../common/in-order.ts'
import { type Keyspace, rangeOf } from '../client/keyspace.ts'
import type { StoredKey } from '../client/stored-key.ts'
import { hostnameOf } from '../settings/urls.ts'

/**
 * Reads a Patroni cluster from its keys, which are under NAMESPACE/SCOPE/, or NAMESPACE/SCOPE/GROUP/ with Citus.
 * Source: Patroni 4.1.6, `AbstractDCS` in patroni/dcs/__init__.py and `touch_member` in patroni/ha.py.
 */

const mostClusters = 1000

const text = z.string().catch('')
const positive = (otherwise: number) => z.coerce.number().positive().catch(otherwise)
/** Source: `parse_bool` in patroni/utils.py. */
const flag = z.coerce
  .string()
  .transform((value) => /^(on|true|yes|1)$/i.test(value))
  .catch(false)

const memberValue = z.object({
  conn_url: text,
  api_url: text,
  state: text,
  role: text,
  version: text,
  timeline: positive(0),
  xlog_location: positive(0),
  receive_lsn: positive(0),
})
const tagsValue = z.object({ nofailover: flag, failover_priority: z.coerce.number().catch(1) })
const configValue = z.object({ ttl: positive(30), loop_wait: positive(10), pause: flag })

export const objectIn = (stored: StoredKey | undefined) => recordOf(jsonIn(stored?.value.toString() ?? ''))

export type PatroniServer = ReturnType<typeof serverOf>

function serverOf(name: string, stored: StoredKey) {
  const value = objectIn(stored)
  const { conn_url: database, api_url: api, state, role, ...reported } = memberValue.parse(value)
  const tags = tagsValue.parse(recordOf(value['tags']))
  return {
    name,
    lease: stored.lease,
    version: reported.version,
    addresses: [...new Set([database, api].filter((url) => URL.canParse(url)).map(hostnameOf))],
    isRunning: state === 'running',
    /** Patroni 3 and earlier report `master`. */
    isPrimary: state === 'running' && ['primary', 'master', 'standby_leader'].includes(role),
    /** 0 if unknown. */
    timeline: reported.timeline,
    /** The end of its WAL; 0 if unknown. */
    position: reported.xlog_location,
    hasReplicated: reported.receive_lsn > 0,
    /** 0 or less if it must never be promoted. */
    priority: tags.nofailover ? 0 : tags.failover_priority,
  }
}

export type PatroniCluster = NonNullable<Awaited<ReturnType<typeof readPatroni>>>

/** Returns undefined if the keys under the prefix are not those of Patroni. */
export async function readPatroni(keyspace: Keyspace, prefix: string, revision: number) {
  const get = (name: string) => keyspace.get(Buffer.from(prefix + name), revision)
  const [initialize, config, leader] = await Promise.all(['initialize', 'config', 'leader'].map(get))
  // The first key holds PostgreSQL's system identifier.
  if (!/^\d{10,20}$/.test(initialize?.value.toString() ?? '')) return undefined
  if (config === undefined || !isRecord(jsonIn(config.value.toString()))) return undefined
  const members = Buffer.from(`${prefix}members/`)
  const keys = await collect(keyspace.list(rangeOf(members), revision))
  const stored = await collect(inOrder(keys, 16, ({ key }) => keyspace.get(key, revision)))
  const { ttl, loop_wait: loopSeconds, pause: isPaused } = configValue.parse(objectIn(config))
  const servers = stored.flatMap((one) =>
    one ? serverOf(one.key.subarray(members.length).toString(), one) : [],
  )
  return { prefix, config, leader, servers, ttl, loopSeconds, isPaused }
}

/** Returns the prefix of the Patroni cluster that a key may belong to. */
export const patroniPrefixOf = (key: Buffer): string | undefined =>
  isUtf8(key) ? /^(\/.{1,300}\/)(?:initialize|members\/[^/]+)$/.exec(key.toString())?.[1] : undefined

/** Returns the Patroni clusters that any of these keys belong to. */
export async function findPatroni(keyspace: Keyspace, keys: readonly Buffer[], revision: number) {
  const prefixes = [...new Set(keys.flatMap((key) => patroniPrefixOf(key) ?? []))].toSorted()
  const read = await collect(inOrder(prefixes, 8, (prefix) => readPatroni(keyspace, prefix, revision)))
  const found = read.filter((one) => one !== undefined)
  if (found.length <= mostClusters) return found
  throw new ActionError(`The data has ${found.length} Patroni clusters, and the limit is ${mostClusters}.`)
}

export const patroniName = ({ prefix }: { readonly prefix: string }): string =>
  oneLine(prefix.slice(0, -1), 100)

/** Returns the server that holds the leader lock and runs as the primary. */
export const primaryOf = ({ leader, servers }: PatroniCluster): PatroniServer | undefined =>
  servers.find(({ name, isPrimary }) => isPrimary && name === leader?.value.toString())

export function primaryText(cluster: PatroniCluster): string {
  const primary = primaryOf(cluster)
  return primary ? `primary ${primary.name}, timeline ${primary.timeline || 'unknown'}` : 'no primary'
}
