import { ActionError, RefusedError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { allKeys, type Keyspace, noLease } from '../../access/client/keyspace.ts'
import { batchRevisions, HistoryCompacted, RevisionTooLarge } from '../../access/client/watch.ts'
import { readChain, recordIfDamaged, unbroken } from '../../backup/continuous/chain.ts'
import { BrokenChain, type ChangedRevision } from '../../backup/continuous/piece.ts'
import { believed } from '../../backup/continuous/time-order.ts'
import type { RevisionMark } from './bursts.ts'
import { type HistorySources, revisionMarkOf, type StoredHistory } from './sources.ts'

/** Reads past changes from the backups, which have times and cost etcd nothing, and the rest from etcd. */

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

/** Converts the events that matter. */
type Select<Change> = (event: KeyEvent) => Change | undefined

/** Each round of watches makes a member read all later revisions, and hold up its writes meanwhile. */
const mostWatched = 250_000
const tooDeep = `Only the last ${mostWatched} revisions of etcd's own history are read, because that holds up a member's writes.`

/** Yields the revisions after `after`, up to `last`. */
export async function* readPastRevisions<Change>(
  context: ActionContext,
  sources: HistorySources,
  [after, last]: readonly [after: number, last: number],
  select: Select<Change>,
): AsyncGenerator<HistoryPart<Change>> {
  const { keyspace, nowMs, oldest, problems } = sources
  const note = (problem: string) => problems.includes(problem) || problems.push(problem)
  const deepest = sources.revision - mostWatched
  let [{ stored }, reached, watchable] = [sources, after, keyspace ? Math.max(oldest, deepest) : Infinity]

  async function* fromBackup(one: StoredHistory, end: number) {
    try {
      for await (const segment of readChain({ ...one, pieces: piecesAfter(one, reached), after: reached })) {
        const revisions = segment.revisions.filter(({ revision }) => revision <= end)
        reached = revisions.at(-1)?.revision ?? reached
        yield { revisions: revisions.map((revision) => pastRevisionOf(revision, nowMs, select)) }
        if (reached >= end) return
      }
      throw new BrokenChain(`${one.files.label(one.directory)} ends before revision ${end}.`)
    } catch (error) {
      if (!(error instanceof ActionError || error instanceof RefusedError)) throw error
      await recordIfDamaged(context, one.cluster.name, one.host, error)
      note(error.message)
      // Any other failure would be the same for the later files.
      const pieces = error instanceof BrokenChain ? one.pieces.filter(({ first }) => first > reached + 1) : []
      stored = stored.map((other) => (other === one ? { ...one, pieces } : other))
    }
  }

  async function* fromEtcd(live: Keyspace, end: number, beforeMs: number) {
    const earlier = sources.stored.map(({ pieces }) => pieces.findLast((piece) => piece.last <= reached))
    const afterMs = Math.max(0, ...earlier.map((piece) => believed(piece?.wholeMs ?? 0, nowMs)))
    try {
      for await (const watched of watchBetween(live, reached, end, select)) {
        reached = watched.at(-1)?.revision ?? reached
        yield {
          revisions: watched.map(({ revision, changes }) => ({ revision, changes, afterMs, beforeMs })),
        }
      }
    } catch (error) {
      if (!(error instanceof HistoryCompacted || error instanceof RevisionTooLarge)) throw error
      if (error instanceof RevisionTooLarge) note(error.message)
      watchable = Math.max(reached + 1, error instanceof HistoryCompacted ? error.oldest : error.revision)
    }
  }

  while (reached < last) {
    const { best, next } = storedAfter(stored, reached)
    const end = Math.min(last, best?.end ?? (next?.first ?? Infinity) - 1)
    if (best) yield* fromBackup(best.one, end)
    else if (keyspace && reached >= watchable)
      yield* fromEtcd(keyspace, end, believed(next?.wholeMs ?? 0, nowMs) || nowMs)
    else {
      const from = reached + 1
      reached = Math.min(end, watchable)
      if (watchable === deepest && oldest < reached) note(tooDeep)
      yield { from, edge: revisionMarkOf(sources, reached) }
    }
  }
}

const piecesAfter = ({ pieces }: StoredHistory, revision: number) =>
  pieces.filter(({ last }) => last > revision)

/** Returns the chain that leads furthest from a revision, and the first segment after a gap. */
function storedAfter(stored: readonly StoredHistory[], revision: number) {
  const [best] = stored
    .map((one) => ({
      one,
      end: Math.min(one.last, unbroken(piecesAfter(one, revision), revision).pieces.at(-1)?.last ?? 0),
    }))
    .filter(({ end }) => end > revision)
    .toSorted((a, b) => b.end - a.end)
  const [next] = stored
    .flatMap(
      (one) =>
        one.pieces.find(({ first, last }) => revision + 1 < first && first <= Math.min(last, one.last)) ?? [],
    )
    .toSorted((a, b) => a.first - b.first)
  return { best, next }
}

const pastRevisionOf = <Change>(
  { revision, events, afterMs, beforeMs }: ChangedRevision,
  nowMs: number,
  select: Select<Change>,
): PastRevision<Change> => ({
  revision,
  afterMs: believed(afterMs, nowMs),
  beforeMs: believed(beforeMs, nowMs) || nowMs,
  changes: events.flatMap(
    ([key, value = '', lease = noLease, version = 0]) =>
      select({
        key: Buffer.from(key, 'base64'),
        version,
        isLeased: lease !== noLease,
        value: () => Buffer.from(value, 'base64'),
      }) ?? [],
  ),
})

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
  select: Select<Change>,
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
