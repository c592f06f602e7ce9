import { isUtf8 } from 'node:buffer'
import { z } from 'zod'
import { isRecord, recordOf } from '../../../../dsl/util/json.ts'
import { oneLine } from '../../../../dsl/util/text.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import { ActionError } from '../../../common/failure.ts'
import { collect, inOrder } from '../../../common/in-order.ts'
import { type Keyspace, noLease, rangeOf } from '../../access/client/keyspace.ts'
import type { StoredKey } from '../../access/client/stored-key.ts'
import { hostnameOf } from '../../config/formats/urls.ts'
import { note as noteValue, noteKey, notePrefix } from './note.ts'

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
  replication_state: text,
  receive_lsn: positive(0),
  pause: flag,
})
const tagsValue = z.object({ nofailover: flag, failover_priority: z.coerce.number().catch(1) })
const configValue = z.object({ ttl: positive(30), loop_wait: positive(10), pause: flag })

export const storedObject = (stored: StoredKey | undefined) =>
  recordOf(tryParseJson(stored?.value.toString() ?? ''))

export type PatroniServer = ReturnType<typeof serverOf>

/** `value` is that of the server's key under `members/`. */
export function serverOf(name: string, value: ReturnType<typeof storedObject>, lease = noLease) {
  const { conn_url: database, api_url: api, state, role, ...reported } = memberValue.parse(value)
  const tags = tagsValue.parse(recordOf(value['tags']))
  return {
    name,
    lease,
    apiUrl: api,
    databaseUrl: database,
    version: reported.version,
    addresses: [...new Set([database, api].filter((url) => URL.canParse(url)).map(hostnameOf))],
    isRunning: state === 'running',
    /** Also true of a standby leader. Patroni 3 and earlier report `master`. */
    isPrimary: state === 'running' && ['primary', 'master', 'standby_leader'].includes(role),
    isStandbyLeader: state === 'running' && role === 'standby_leader',
    isPaused: reported.pause,
    /** 0 if unknown. */
    timeline: reported.timeline,
    /** The end of its WAL; 0 if unknown. */
    position: reported.xlog_location,
    /** Only Patroni 4.1 and later report `receive_lsn`. */
    hasReplicated: reported.receive_lsn > 0 || reported.replication_state === 'streaming',
    /** 0 or less if it must never be promoted. */
    priority: tags.nofailover ? 0 : tags.failover_priority,
  }
}

export type PatroniCluster = NonNullable<Awaited<ReturnType<typeof readPatroni>>>

/** The `initialize` key holds PostgreSQL's system identifier. */
export const isSystemId = (value = ''): boolean => /^\d{10,20}$/.test(value)

/** Returns undefined if the keys under the prefix are not those of Patroni, unless it `isKnown` to use that prefix. */
export async function readPatroni(keyspace: Keyspace, prefix: string, revision: number, isKnown = false) {
  const get = (name: string) => keyspace.get(Buffer.from(prefix + name), revision)
  const [config, noted] = await Promise.all([get('config'), keyspace.get(noteKey(prefix), revision)])
  const note = noteValue.safeParse(storedObject(noted)).data
  const isCertain = isKnown || note !== undefined
  if (!isCertain && !isRecord(tryParseJson(config?.value.toString() ?? ''))) return undefined
  const [initialize, leader, failover] = await Promise.all(['initialize', 'leader', 'failover'].map(get))
  const members = Buffer.from(`${prefix}members/`)
  const keys = await collect(keyspace.list(rangeOf(members), revision))
  const stored = await collect(inOrder(keys, 16, ({ key }) => keyspace.get(key, revision)))
  const servers = stored.flatMap((one) => {
    if (!one) return []
    const server = serverOf(one.key.subarray(members.length).toString(), storedObject(one), one.lease)
    return {
      ...server,
      hasReplicated: server.hasReplicated || note?.replicated.includes(server.name) === true,
    }
  })
  // An upgrade of PostgreSQL removes the `initialize` key for a while.
  const hasServer = servers.some(({ apiUrl, databaseUrl }) => apiUrl && databaseUrl.startsWith('postgres'))
  if (!isCertain && !isSystemId(initialize?.value.toString()) && !hasServer) return undefined
  const settings = configValue.parse(config ? storedObject(config) : (note?.config ?? {}))
  const isPaused = config ? settings.pause : servers.some((one) => one.isPaused)
  const { ttl, loop_wait: loopSeconds } = settings
  return { prefix, config, leader, failover, note, servers, ttl, loopSeconds, isPaused }
}

const telling = new RegExp(`^(?:(/.{1,300}/)(?:initialize|members/[^/]+)|${notePrefix}(/.{1,300}/))$`)

/** Returns the prefix of the Patroni cluster that a key may belong to. */
export function patroniPrefixOf(key: Buffer): string | undefined {
  const match = isUtf8(key) ? telling.exec(key.toString()) : null
  return match?.[1] ?? match?.[2]
}

/** Returns the Patroni clusters that any of these keys belong to, and those with the `known` prefixes. */
export async function findPatroni(
  keyspace: Keyspace,
  keys: readonly Buffer[],
  revision: number,
  known: readonly string[] = [],
) {
  const prefixes = [...new Set([...keys.flatMap((key) => patroniPrefixOf(key) ?? []), ...known])].toSorted()
  const read = await collect(
    inOrder(prefixes, 8, (prefix) => readPatroni(keyspace, prefix, revision, known.includes(prefix))),
  )
  const found = read.filter((one) => one !== undefined)
  if (found.length <= mostClusters) return found
  throw new ActionError(`The data has ${found.length} Patroni clusters, and the limit is ${mostClusters}.`)
}

/**
 * Splits a prefix into the scope and the Citus group. The keys do not say which they are, so a final number after a
 * namespace and a scope counts as a group.
 */
export function scopeOf(prefix: string): { readonly scope: string; readonly group?: string } {
  const names = prefix.split('/').filter(Boolean)
  const [last = '', before = ''] = names.toReversed()
  return names.length > 2 && /^\d+$/.test(last) ? { scope: before, group: last } : { scope: last }
}

/** `scope` is "" for any cluster. The scope of a Citus cluster has all of its groups. */
export function isInScope(prefix: string, scope: string): boolean {
  const { group } = scopeOf(prefix)
  const prefixes = group === undefined ? [prefix] : [prefix, prefix.slice(0, -group.length - 1)]
  return prefixes.some((one) => one.endsWith(`/${scope}/`.replace(/\/+/g, '/')))
}

export const patroniName = ({ prefix }: { readonly prefix: string }): string =>
  oneLine(prefix.slice(0, -1), 100)

/** Returns the server that holds the leader lock and runs as the primary. */
export const primaryOf = ({ leader, servers }: PatroniCluster): PatroniServer | undefined =>
  servers.find(({ name, isPrimary }) => isPrimary && name === leader?.value.toString())

export function primaryText(cluster: PatroniCluster): string {
  const primary = primaryOf(cluster)
  if (!primary) return 'no primary'
  const role = primary.isStandbyLeader ? 'standby leader' : 'primary'
  return `${role} ${primary.name}, timeline ${primary.timeline || 'unknown'}`
}
