import { z } from 'zod'
import { recordOf } from '../../../../dsl/util/json.ts'
import { collect } from '../../../common/in-order.ts'
import { type Keyspace, type KeyWrite, noLease, rangeOf } from '../../access/client/keyspace.ts'
import { type Note, noteKey, notePrefix, type ServerUrls, serverUrls } from './note.ts'
import { isStandby } from './site.ts'
import { storedObject, type PatroniCluster, primaryText, readPatroni } from './state.ts'

/**
 * A hold keeps a restored Patroni cluster from acting on anything that the backup says. It depends on no fact about the
 * servers, so it stays right if they change before the data is served. Sources are in Patroni 4.1.4.
 *
 * - `config` and `initialize` are deleted. Every server keeps its own dynamic configuration, drops no slot and checks
 *   no system identifier, and the next leader writes both keys again (`_run_cycle` in patroni/ha.py, `update` in
 *   patroni/global_config.py, `sync_replication_slots` in patroni/postgresql/slots.py).
 * - The leader lock names no server and has no lease, so nobody is promoted or rewound (`follow` in patroni/ha.py).
 * - Under that lock, a primary is demoted and replicas stop streaming (`primary_conninfo_params` in
 *   patroni/postgresql/config.py). So a hold begins frozen: the `failover` key has a time that cannot be parsed, which
 *   Patroni takes for a failure of etcd (`Failover.from_node` in patroni/dcs/__init__.py, `_load_cluster` in
 *   patroni/dcs/etcd3.py). It goes on as during the outage, and a primary in failsafe mode keeps its replicas.
 */

const holder = 'quorate-hold'
/** Patroni logs the value. */
const freeze = JSON.stringify({ scheduled_at: 'on hold until etcd-resume-patroni' })

export const knownServers = z.array(
  serverUrls.extend({
    prefix: z.string().describe('The prefix of the keys of its Patroni cluster; "" if unknown'),
    host: z.string().describe('Its host; "" if the inventory does not declare it'),
    address: z.string().describe('The address of that host'),
  }),
)

/** Patroni's servers as they are known from outside the data that is restored. */
export type KnownServers = z.output<typeof knownServers>

export type Hold = Note & { readonly prefix: string; readonly isActive: boolean }

/** Patroni's own lock always has a lease. One that is being handed over has none until the server takes it. */
export const isHeld = ({ leader }: PatroniCluster): boolean => leader?.lease === noLease

export const isFrozen = ({ failover }: PatroniCluster): boolean => failover?.value.toString() === freeze

/** Returns the holds. One that has ended is included until its outcome has been reported. */
export async function readHolds(keyspace: Keyspace): Promise<Hold[]> {
  const holds: Hold[] = []
  for (const { key } of await collect(keyspace.list(rangeOf(noteKey('/')), 0))) {
    const prefix = key.toString().slice(notePrefix.length)
    const cluster = await readPatroni(keyspace, prefix, 0)
    if (cluster?.note) holds.push({ ...cluster.note, prefix, isActive: isHeld(cluster) })
  }
  return holds
}

type Prefixed = { readonly prefix: string }

/** Returns a write to one of Patroni's keys. Without a value, it deletes the key. */
export const keyWrite = ({ prefix }: Prefixed, name: string, value?: string): KeyWrite => ({
  key: Buffer.from(prefix + name),
  value: value === undefined ? undefined : Buffer.from(value),
})

export const noteWrite = (hold: Note & Prefixed): KeyWrite => ({
  key: noteKey(hold.prefix),
  value: Buffer.from(JSON.stringify({ ...hold, prefix: undefined, isActive: undefined })),
})

const memberDeletions = (cluster: PatroniCluster) =>
  cluster.servers.map(({ name }) => keyWrite(cluster, `members/${name}`))

/** Returns the writes that put a cluster on hold, and that remove its outdated record of each server's state. */
export async function holdWrites(
  keyspace: Keyspace,
  cluster: PatroniCluster,
  revision: number,
  known: KnownServers,
): Promise<KeyWrite[]> {
  const { prefix, servers } = cluster
  const read = async (name: string) => storedObject(await keyspace.get(Buffer.from(prefix + name), revision))
  const [standbys, failsafe, status] = await Promise.all(['sync', 'failsafe', 'status'].map(read))
  const earlier = isHeld(cluster) ? cluster.note : undefined
  const urls = newestUrls([
    ...Object.entries(recordOf(failsafe)).flatMap(([name, apiUrl]) =>
      typeof apiUrl === 'string' ? { name, apiUrl, databaseUrl: '' } : [],
    ),
    ...(earlier?.urls ?? []),
    ...servers,
    ...known.filter((one) => one.prefix === prefix),
  ])
  const named = [
    earlier?.names ?? cluster.leader?.value.toString(),
    urls.map(({ name }) => name),
    standbys?.['leader'],
    z.string().catch('').parse(standbys?.['sync_standby']).split(','),
    status?.['retain_slots'],
  ]
  const config = cluster.config ? storedObject(cluster.config) : earlier?.config
  const hasStandbyLeader = servers.some(({ isStandbyLeader }) => isStandbyLeader)
  return [
    ...['config', 'initialize', 'sync'].map((name) => keyWrite(cluster, name)),
    ...memberDeletions(cluster),
    keyWrite(cluster, 'leader', holder),
    keyWrite(cluster, 'failover', freeze),
    noteWrite({
      ...{ prefix, urls, config, replicated: [] },
      names: distinctServers(named.flat().filter((name) => typeof name === 'string')),
      addresses: [
        ...new Set([...(earlier?.addresses ?? []), ...servers.flatMap(({ addresses }) => addresses)]),
      ],
      before: earlier?.before ?? primaryText(cluster),
      mayBeDemoted: earlier?.mayBeDemoted ?? (isStandby(config ?? {}) && !hasStandbyLeader),
    }),
  ]
}

/** Keeps the last URLs that are known for each server. */
function newestUrls(servers: readonly ServerUrls[]): ServerUrls[] {
  const urls = new Map<string, ServerUrls>()
  for (const { name, apiUrl, databaseUrl } of servers) {
    const { apiUrl: api = '', databaseUrl: database = '' } = urls.get(name) ?? {}
    if (name !== '') urls.set(name, { name, apiUrl: apiUrl || api, databaseUrl: databaseUrl || database })
  }
  return [...urls.values()]
}

/** Returns the hosts of the declared servers that cannot be assigned to any of these clusters. */
export function unplacedHosts(known: KnownServers, clusters: readonly PatroniCluster[]): string[] {
  const seen = new Set(
    clusters.flatMap(({ servers, note }) => [
      ...servers.flatMap(({ name, addresses }) => [name, ...addresses]),
      ...(note ? [...note.names, ...note.addresses] : []),
    ]),
  )
  const unplaced = known.filter(({ prefix, name, address }) => prefix === '' && !seen.has(name || address))
  return [...new Set(unplaced.map(({ host }) => host))]
}

/** The `status` key names a server by its replication slot. Source: `slot_name_from_member_name` in patroni/dcs. */
export const slotOf = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[^a-z0-9_]/gu, (sign) =>
      '-.'.includes(sign) ? '_' : `u${String(sign.codePointAt(0)).padStart(4, '0')}`,
    )
    .slice(0, 63)

/** Keeps the first spelling of each server's name. */
export function distinctServers(names: readonly string[]): string[] {
  const real = names.filter((name) => !['', '*', holder].includes(name))
  return [...new Map(real.toReversed().map((name) => [slotOf(name), name])).values()].toSorted()
}

/** Sets the pause in a hold made by 0.4.0. Other holds have no configuration to pause. */
export function pauseWrites({ config, note }: PatroniCluster, isPaused: boolean): KeyWrite[] {
  if (!config || note?.wasPaused === undefined) return []
  const value = JSON.stringify({ ...storedObject(config), pause: isPaused || undefined })
  return [{ key: config.key, value: Buffer.from(value), ifAt: config.modRevision }]
}

const lockWrite = (cluster: PatroniCluster, name: string): KeyWrite => ({
  ...keyWrite(cluster, 'leader', name),
  ifAt: cluster.leader?.modRevision ?? 0,
})

/** Returns the transaction that renews a hold. If the lock was offered to a server, the hold is frozen again. */
export function renewalWrites(cluster: PatroniCluster): KeyWrite[] {
  const isOffered = cluster.leader?.value.toString() !== holder
  return [
    ...(isOffered ? [keyWrite(cluster, 'failover', freeze)] : []),
    ...pauseWrites(cluster, true),
    lockWrite(cluster, holder),
  ]
}

/** Returns the writes that let the servers of a frozen hold register. */
export const thawWrites = (cluster: PatroniCluster): KeyWrite[] => [
  ...memberDeletions(cluster),
  keyWrite(cluster, 'failover'),
]

/**
 * Returns the transaction that offers the lock to a server. The server writes its configuration, and then attaches its
 * own lease (`_update_leader` in patroni/dcs/etcd3.py). Until then, nobody else can take the lock.
 */
export function releaseWrites(
  cluster: PatroniCluster,
  server: { readonly name: string; readonly isPrimary: boolean },
): KeyWrite[] {
  const lock = lockWrite(cluster, server.name)
  const pause = pauseWrites(cluster, cluster.note?.wasPaused === true && server.isPrimary)
  // Patroni's cache applies these one by one. A primary without the lock must be paused or frozen, and a replica with
  // it must not be paused.
  return [...(server.isPrimary ? [lock, ...pause] : [...pause, lock]), keyWrite(cluster, 'failover')]
}
