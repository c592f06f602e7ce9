import { z } from 'zod'
import { recordOf } from '../../../dsl/util/json.ts'
import { collect } from '../../common/in-order.ts'
import { type Keyspace, type KeyWrite, rangeOf } from '../client/keyspace.ts'
import { objectIn, type PatroniCluster, type PatroniServer, primaryText, readPatroni } from './state.ts'

/**
 * A hold keeps every server of a restored Patroni cluster in the role that it has. The leader lock names no server and
 * has no lease, so nobody is promoted or rewound. The cluster is paused, so a running primary is not demoted.
 * Source: Patroni 4.1.6, `process_healthy_cluster` and `follow` in patroni/ha.py.
 */

const holder = 'quorate-hold'
/** Each hold has a note under this prefix, followed by Patroni's. */
const notes = 'quorate/patroni'

const note = z.object({
  /** The servers that the restored keys named, and the addresses of those that were running. */
  names: z.array(z.string()),
  addresses: z.array(z.string()),
  wasPaused: z.boolean(),
  before: z.string(),
})

export type Hold = z.output<typeof note> & { readonly prefix: string; readonly isActive: boolean }

export const isHeld = ({ leader }: PatroniCluster): boolean => leader?.value.toString() === holder

export const noteKey = (prefix: string): Buffer => Buffer.from(notes + prefix)

/** Returns the holds. One that has ended is included until its outcome has been reported. */
export async function readHolds(keyspace: Keyspace): Promise<Hold[]> {
  const holds: Hold[] = []
  for (const { key } of await collect(keyspace.list(rangeOf(noteKey('/')), 0))) {
    const prefix = key.toString().slice(notes.length)
    const [stored, cluster] = await Promise.all([keyspace.get(key, 0), readPatroni(keyspace, prefix, 0)])
    const noted = note.safeParse(objectIn(stored)).data
    if (noted && cluster) holds.push({ ...noted, prefix, isActive: isHeld(cluster) })
  }
  return holds
}

/** Returns the writes that put a cluster on hold, and that remove its outdated record of each server's state. */
export async function holdWrites(
  keyspace: Keyspace,
  cluster: PatroniCluster,
  revision: number,
): Promise<KeyWrite[]> {
  const { prefix, servers } = cluster
  const keyOf = (name: string) => Buffer.from(prefix + name)
  const read = async (key: Buffer) => objectIn(await keyspace.get(key, revision))
  const [standbys, failsafe, status] = await Promise.all(['sync', 'failsafe', 'status'].map(keyOf).map(read))
  const earlier = isHeld(cluster) ? note.safeParse(await read(noteKey(prefix))).data : undefined
  const named = [
    earlier?.names ?? cluster.leader?.value.toString(),
    servers.map(({ name }) => name),
    Object.keys(recordOf(failsafe)),
    standbys?.['leader'],
    z.string().catch('').parse(standbys?.['sync_standby']).split(','),
    status?.['retain_slots'],
  ]
  const noted: z.output<typeof note> = {
    names: distinctServers(named.flat().filter((name) => typeof name === 'string')),
    addresses: [
      ...new Set([...(earlier?.addresses ?? []), ...servers.flatMap(({ addresses }) => addresses)]),
    ],
    wasPaused: earlier?.wasPaused ?? cluster.isPaused,
    before: earlier?.before ?? primaryText(cluster),
  }
  return [
    ...['sync', 'failover', ...servers.map(({ name }) => `members/${name}`)].map((name) => ({
      key: keyOf(name),
    })),
    { key: keyOf('leader'), value: Buffer.from(holder) },
    pauseWrite(cluster, true),
    { key: noteKey(prefix), value: Buffer.from(JSON.stringify(noted)) },
  ]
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

export function pauseWrite({ config }: PatroniCluster, isPaused: boolean): KeyWrite {
  const value = JSON.stringify({ ...objectIn(config), pause: isPaused || undefined })
  return { key: config.key, value: Buffer.from(value), ifAt: config.modRevision }
}

/** Returns the transaction that ends a hold. The lock gets the server's own lease, so it expires if the server dies. */
export function releaseWrites(
  cluster: PatroniCluster,
  server: PatroniServer,
  staysPaused: boolean,
): KeyWrite[] {
  const { prefix, leader } = cluster
  const lock = {
    key: Buffer.from(`${prefix}leader`),
    value: Buffer.from(server.name),
    lease: server.lease,
    ifAt: leader?.modRevision ?? 0,
  }
  const pause = pauseWrite(cluster, staysPaused)
  // Patroni's cache applies these one by one. A primary without the lock must be paused, and a replica with it must not.
  return server.isPrimary ? [lock, pause] : [pause, lock]
}
