import type { Cluster } from '../../../../../dsl/inventory/inventory.ts'
import { messageOf } from '../../../../../dsl/util/text.ts'
import { ActionError, attempt } from '../../../../common/failure.ts'
import type { ActionContext } from '../../../../engine/action/action.ts'
import { EtcdError } from '../../../access/client/errors.ts'
import { allKeys, type Keyspace, noLease } from '../../../access/client/keyspace.ts'
import { batchRevisions, HistoryCompacted, RevisionTooLarge } from '../../../access/client/watch.ts'
import {
  type ChainReading,
  chainDestinations,
  listChains,
  listSegments,
  readChain,
  recordIfDamaged,
  unbroken,
} from '../../../backup/continuous/chain.ts'
import { believed } from '../../../backup/continuous/time-order.ts'
import { readClusterTime } from '../../../backup/snapshots/clock.ts'
import { filesAt } from '../../../backup/snapshots/files.ts'
import { readRepository } from '../../../backup/snapshots/repository.ts'
import type { RevisionMark } from './bursts.ts'

/** Reads the changes of the cluster's current timeline: from the backups if possible, which have times and cost etcd nothing. */

export interface KeyEvent {
  readonly key: Buffer
  /** 0 for a deletion, and 1 for a creation. */
  readonly version: number
  readonly isLeased: boolean
  readonly value: () => Buffer
}

export interface PastRevision<Change> extends RevisionMark {
  readonly changes: readonly Change[]
}

/** Either consecutive revisions, or a range that cannot be read, with the revision at its end. */
export type HistoryPart<Change> =
  | { readonly revisions: readonly PastRevision<Change>[] }
  | { readonly from: number; readonly edge: RevisionMark }

interface StoredHistory extends Omit<ChainReading, 'after'> {
  readonly host: string
  readonly startMs: number
  /** A later chain replaces the revisions after this one. */
  readonly last: number
}

export interface HistorySources {
  readonly keyspace: Keyspace | undefined
  readonly stored: readonly StoredHistory[]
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
  const listed = cluster.backup?.continuous ? await listStored(context, cluster, keyspace, problems) : []
  const [now, time] = await Promise.all([keyspace?.now(), readClusterTime(context, cluster)])
  const endOf = ({ pieces, last }: StoredHistory) => Math.min(last, pieces.at(-1)?.last ?? 0)
  // A chain that is ahead of the cluster has a history that the cluster has lost.
  const stored = listed.filter((one) => endOf(one) <= (now?.revision ?? Infinity))
  const revision = now?.revision ?? Math.max(1, ...stored.map(endOf))
  const oldest = keyspace ? await findOldest(keyspace, revision) : revision
  return { keyspace, stored, revision, oldest, nowMs: time.ms, problems }
}

async function listStored(
  context: ActionContext,
  cluster: Cluster,
  keyspace: Keyspace | undefined,
  problems: string[],
): Promise<readonly StoredHistory[]> {
  const { lineage, silent, unknown } = await readRepository(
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
  return lists.flatMap((one) => ('value' in one ? one.value : []))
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
export function markOf({ stored, nowMs }: HistorySources, revision: number): RevisionMark {
  const [ms] = stored.flatMap(({ pieces, startMs }) => {
    const next = pieces.findIndex(({ last }) => last >= revision)
    return next < 0 || (pieces[next]?.first ?? 0) > revision + 1 ? [] : (pieces[next - 1]?.wholeMs ?? startMs)
  })
  return { revision, afterMs: ms ?? 0, beforeMs: ms ?? nowMs }
}

/** Each round of watches makes a member read all later revisions, and hold up its writes meanwhile. */
export const mostWatched = 250_000

const tooDeep = `Only the last ${mostWatched} revisions of etcd's own history are read, because that holds up a member's writes.`

/** Yields the revisions after `after`, up to `last`. `select` converts the events that matter. */
export async function* readHistory<Change>(
  context: ActionContext,
  sources: HistorySources,
  [after, last]: readonly [after: number, last: number],
  select: (event: KeyEvent) => Change | undefined,
): AsyncGenerator<HistoryPart<Change>> {
  const { keyspace, nowMs, problems } = sources
  let stored = [...sources.stored]
  let watchable = keyspace ? Math.max(sources.oldest, sources.revision - mostWatched) : Infinity
  let [reached, afterMs] = [after, 0]
  const restOf = ({ pieces }: StoredHistory) => pieces.filter((piece) => piece.last > reached)
  while (reached < last) {
    const reachOf = (one: StoredHistory) =>
      Math.min(one.last, unbroken(restOf(one), reached).pieces.at(-1)?.last ?? 0)
    const [best] = stored
      .map((one) => ({ one, end: reachOf(one) }))
      .filter(({ end }) => end > reached)
      .toSorted((a, b) => b.end - a.end)
    if (best) {
      const [{ one }, end] = [best, Math.min(best.end, last)]
      try {
        for await (const segment of readChain({ ...one, pieces: restOf(one), after: reached })) {
          const revisions = segment.revisions
            .filter(({ revision }) => revision <= end)
            .map(({ revision, events, ...times }) => ({
              revision,
              afterMs: believed(times.afterMs, nowMs),
              beforeMs: believed(times.beforeMs, nowMs) || nowMs,
              changes: events.flatMap(
                ([key, value = '', lease = noLease, version = 0]) =>
                  select({
                    key: Buffer.from(key, 'base64'),
                    version,
                    isLeased: lease !== noLease,
                    value: () => Buffer.from(value, 'base64'),
                  }) ?? [],
              ),
            }))
          reached = revisions.at(-1)?.revision ?? reached
          yield { revisions }
          if (reached >= end) break
        }
        if (reached < end)
          throw new ActionError(`${one.files.label(one.directory)} ends before revision ${end}.`)
      } catch (error) {
        if (!(error instanceof ActionError)) throw error
        await recordIfDamaged(context, one.cluster.name, one.host, error)
        if (!problems.includes(error.message)) problems.push(error.message)
        // Only a fault in the files lets the later ones be read.
        const pieces = 'path' in error ? one.pieces.filter(({ first }) => first > reached + 1) : []
        stored = stored.map((other) => (other === one ? { ...one, pieces } : other))
      }
      continue
    }
    const starts = stored.flatMap((one) => {
      const next = restOf(one).find(({ first, last: end }) => first <= end && first <= one.last)
      return next ? { revision: next.first - 1, ms: believed(next.wholeMs, nowMs) || nowMs } : []
    })
    const [next] = starts
      .filter(({ revision }) => revision > reached)
      .toSorted((a, b) => a.revision - b.revision)
    const end = Math.min(last, next?.revision ?? last)
    if (!keyspace || reached < watchable) {
      if (
        keyspace &&
        watchable === sources.revision - mostWatched &&
        sources.oldest < Math.min(end, watchable) &&
        !problems.includes(tooDeep)
      )
        problems.push(tooDeep)
      const from = reached + 1
      reached = Math.min(end, watchable)
      yield { from, edge: markOf(sources, reached) }
      continue
    }
    for (const { pieces } of stored)
      afterMs = Math.max(
        afterMs,
        believed(pieces.findLast((piece) => piece.last <= reached)?.wholeMs ?? 0, nowMs),
      )
    try {
      for await (const watched of watchBetween(keyspace, reached, end, select)) {
        yield { revisions: watched.map((one) => ({ ...one, afterMs, beforeMs: next?.ms ?? nowMs })) }
        reached = watched.at(-1)?.revision ?? reached
      }
    } catch (error) {
      if (!(error instanceof HistoryCompacted || error instanceof RevisionTooLarge)) throw error
      if (error instanceof RevisionTooLarge) problems.push(messageOf(error))
      watchable = Math.max(reached + 1, error instanceof HistoryCompacted ? error.oldest : error.revision)
    }
  }
}

const [mostWatches, roundBytes] = [32, 32 * 2 ** 20]

/**
 * One watch gets 1,000 revisions for each time that the member reads its history, but all waiting watches share that
 * read (`syncWatchers` in mvcc/watchable_store.go). They cover all keys, because a narrower watch gives no sign of when
 * it has caught up.
 */
async function* watchBetween<Change>(
  keyspace: Keyspace,
  after: number,
  last: number,
  select: (event: KeyEvent) => Change | undefined,
) {
  let bytes = 0
  const readBatch = async (from: number) => {
    const end = Math.min(last, from + batchRevisions - 1)
    const read: Pick<PastRevision<Change>, 'revision' | 'changes'>[] = []
    for await (const revisions of keyspace.watch(allKeys, from)) {
      for (const { revision, events } of revisions.filter((one) => one.revision <= end)) {
        const changes = events.flatMap(({ key, value, version, lease, isDelete }) => {
          bytes += key.length + value.length
          return (
            select({
              key,
              version: isDelete ? 0 : version,
              isLeased: lease !== noLease,
              value: () => value,
            }) ?? []
          )
        })
        read.push({ revision, changes })
      }
      if ((revisions.at(-1)?.revision ?? 0) >= end) break
    }
    return read.at(-1)?.revision === end ? read : [...read, { revision: end, changes: [] }]
  }
  for (let [from, watches] = [after + 1, 4]; from <= last;) {
    const length = Math.min(watches, Math.ceil((last + 1 - from) / batchRevisions))
    bytes = 0
    const batches = await Promise.allSettled(
      Array.from({ length }, (_, at) => readBatch(from + at * batchRevisions)),
    )
    for (const batch of batches) {
      if (batch.status === 'rejected') throw batch.reason
      yield batch.value
    }
    from += length * batchRevisions
    watches = Math.max(1, Math.min(mostWatches, 8 * length, Math.floor((length * roundBytes) / (bytes + 1))))
  }
}
