import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { EtcdError } from '../../access/client/errors.ts'
import type { Keyspace } from '../../access/client/keyspace.ts'
import {
  type ChainReading,
  chainDestinations,
  listChains,
  listSegments,
  revisionOf,
} from '../../backup/continuous/chain.ts'
import { believed } from '../../backup/continuous/time-order.ts'
import { readClusterTime } from '../../backup/snapshots/clock.ts'
import { filesAt } from '../../backup/snapshots/files.ts'
import { readRepository } from '../../backup/snapshots/repository.ts'
import type { RevisionMark } from './bursts.ts'
import { knownDefect } from '../../backup/snapshots/store.ts'

/** Finds which changes of the cluster's current timeline are in the backups, and which in etcd. */

export interface StoredHistory extends Omit<ChainReading, 'after'> {
  readonly host: string
  readonly startMs: number
  /** A later chain replaces the revisions after this one. */
  readonly last: number
}

export interface HistorySources {
  readonly keyspace: Keyspace | undefined
  readonly stored: readonly StoredHistory[]
  /** The revisions of the snapshots that the changes can be applied to. */
  readonly snapshots: readonly number[]
  /** The latest revision, and the earliest one that etcd can still read. */
  readonly revision: number
  readonly oldest: number
  readonly nowMs: number
  /** Why something could not be read. Reading adds to it. */
  readonly problems: string[]
}

export async function hasRevision(keyspace: Keyspace, revision: number): Promise<boolean> {
  try {
    await keyspace.get(Buffer.from([0]), revision)
    return true
  } catch (error) {
    if (error instanceof EtcdError && ['compacted', 'futureRevision'].includes(error.code)) return false
    throw error
  }
}

async function findOldest(keyspace: Keyspace, now: number): Promise<number> {
  let [lacks, has] = (await hasRevision(keyspace, 1)) ? [0, 1] : [1, now]
  while (has - lacks > 1) {
    const middle = Math.floor((lacks + has) / 2)
    if (await hasRevision(keyspace, middle)) has = middle
    else lacks = middle
  }
  return has
}

/** `keyspace` is undefined if no member serves. */
export async function findSources(
  context: ActionContext,
  cluster: Cluster,
  keyspace: Keyspace | undefined,
): Promise<HistorySources> {
  const problems: string[] = []
  const { listed = [], snapshots = [] } = cluster.backup?.continuous
    ? await listStored(context, cluster, keyspace, problems)
    : {}
  const [now, time] = await Promise.all([keyspace?.now(), readClusterTime(context, cluster)])
  const endOf = ({ pieces, last }: StoredHistory) => Math.min(last, pieces.at(-1)?.last ?? 0)
  // A chain that is ahead of the cluster has a history that the cluster has lost.
  const stored = listed.filter((one) => endOf(one) <= (now?.revision ?? Infinity))
  const revision = now?.revision ?? Math.max(1, ...stored.map(endOf))
  const oldest = keyspace ? await findOldest(keyspace, revision) : revision
  return { keyspace, stored, snapshots, revision, oldest, nowMs: time.ms, problems }
}

async function listStored(
  context: ActionContext,
  cluster: Cluster,
  keyspace: Keyspace | undefined,
  problems: string[],
) {
  const { backups, lineage, silent, unknown } = await readRepository(
    context,
    cluster,
    (await keyspace?.now())?.clusterId,
  )
  const [era] = lineage.eras
  const places = chainDestinations(cluster)
  if (places.some(({ host }) => silent.includes(host))) problems.push(...unknown)
  const list = async (place: (typeof places)[number]) => {
    const files = filesAt(context, cluster.name, place.host)
    const chains = (await listChains(files, place, cluster.name)).filter(
      ({ clusterId }) => clusterId === era?.clusterId,
    )
    const histories: StoredHistory[] = []
    for (const [at, { directory, startMs }] of chains.entries()) {
      if (startMs < (era?.fromMs ?? 0) && chains.some((one) => one.startMs >= (era?.fromMs ?? 0))) continue
      const last = Math.min(...chains.slice(at + 1).map(({ from }) => from))
      const pieces = await listSegments(files, directory, 0)
      histories.push({ cluster, files, directory, pieces, host: place.host, startMs, last })
    }
    return histories
  }
  const lists = await Promise.all(
    places.filter(({ host }) => !silent.includes(host)).map((place) => attempt(() => list(place))),
  )
  problems.push(...lists.flatMap((one) => ('why' in one ? one.why : [])))
  return {
    listed: lists.flatMap((one) => ('value' in one ? one.value : [])),
    snapshots: backups
      .filter((one) => knownDefect(one) === '' && lineage.ownershipOf(one.manifest) === 'own')
      .map(({ manifest }) => revisionOf(manifest)),
  }
}

/** Returns the last revision that is known to be older than a time, or 1. */
export const revisionBefore = ({ stored, nowMs }: HistorySources, ms: number): number =>
  Math.max(
    1,
    ...stored.map(({ pieces, last }) =>
      Math.min(last, pieces.findLast(({ wholeMs }) => (believed(wholeMs, nowMs) || ms) < ms)?.last ?? 0),
    ),
  )

/** Returns a revision with what the names of the segments tell about its time. */
export function revisionMarkOf({ stored, nowMs }: HistorySources, revision: number): RevisionMark {
  const [ms] = stored.flatMap(({ pieces, startMs }) => {
    const next = pieces.findIndex(({ last }) => last >= revision)
    return next < 0 || (pieces[next]?.first ?? 0) > revision + 1 ? [] : (pieces[next - 1]?.wholeMs ?? startMs)
  })
  return { revision, afterMs: ms ?? 0, beforeMs: ms ?? nowMs }
}
