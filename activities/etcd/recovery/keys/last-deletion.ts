import { RefusedError } from '../../../common/failure.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { allKeys, type Keyspace, type KeyRange } from '../../access/client/keyspace.ts'
import { HistoryCompacted } from '../../access/client/watch.ts'
import { isBeingDeleted, type KeySelection } from './selection.ts'
import { mostKeys } from './staged.ts'

export async function hasRevision(keyspace: Keyspace, revision: number): Promise<boolean> {
  try {
    await keyspace.get(Buffer.from([0]), revision)
    return true
  } catch (error) {
    if (error instanceof EtcdError && ['compacted', 'futureRevision'].includes(error.code)) return false
    throw error
  }
}

/**
 * A watch blocks writes while it reads history, so it is limited to one batch of revisions. Older states are searched
 * with reads at specific revisions.
 */
const watchedRevisions = 1000

/** Returns the revision before the last deletion of the selected keys. Throws `RefusedError` if there is none. */
export async function findBeforeDeletion(
  keyspace: Keyspace,
  selection: KeySelection,
  now: number,
): Promise<number> {
  const { namespaceKey, text } = selection
  const range = namespaceKey ? { key: namespaceKey } : selection.range
  const deleted = (await findInWatch(keyspace, range, now)) ?? (await findByReads(keyspace, range, now))
  const found =
    deleted && namespaceKey ? await findBeforeTermination(keyspace, namespaceKey, deleted) : deleted
  if (found && (await hasRevision(keyspace, found))) return found
  throw new RefusedError(
    `Could not find the state before a deletion of ${text} in the cluster's history. Specify a time to restore from backups instead.`,
    { code: 'state-unavailable' },
  )
}

/** Watches all keys, so that every revision has an event. A narrower watch gives no sign of when it has caught up. */
async function findInWatch(
  keyspace: Keyspace,
  range: KeyRange,
  now: number,
  from = Math.max(2, now - watchedRevisions + 1),
): Promise<number | undefined> {
  const { key, range_end: end } = range
  const isIn = (one: Buffer): boolean =>
    end ? one.compare(key) >= 0 && one.compare(end) < 0 : one.equals(key)
  let found: number | undefined
  try {
    for await (const revisions of from > now ? [] : keyspace.watch(allKeys, from)) {
      const last = revisions.findLast(({ events }) =>
        events.some((event) => event.isDelete && isIn(event.key)),
      )
      found = last ? last.revision - 1 : found
      if ((revisions.at(-1)?.revision ?? 0) >= now) break
    }
    return found
  } catch (error) {
    if (!(error instanceof HistoryCompacted)) throw error
    return findInWatch(keyspace, range, now, error.oldest + 1)
  }
}

/**
 * Searches backwards, in growing steps, for a revision that has a key that was later deleted. Misses keys that existed
 * only between two sampled revisions.
 */
async function findByReads(keyspace: Keyspace, range: KeyRange, now: number): Promise<number | undefined> {
  const present = new Set<string>()
  const keysAt = async function* (revision: number) {
    let count = 0
    for await (const { key, createRevision } of keyspace.list(range, revision)) {
      if (++count > mostKeys)
        throw new RefusedError(`The selection has more than ${mostKeys} keys. Specify a longer prefix.`, {
          code: 'too-large',
        })
      yield `${createRevision} ${key.toString('latin1')}`
    }
  }
  for await (const key of keysAt(now)) present.add(key)
  const hasDeleted = async (revision: number): Promise<boolean> => {
    for await (const key of keysAt(revision)) if (!present.has(key)) return true
    return false
  }
  const oldest = 1 + (await findLast(0, now, async (revision) => !(await hasRevision(keyspace, revision))))
  for (let later = now; later > oldest;) {
    const earlier = Math.max(oldest, later - Math.max(watchedRevisions, Math.ceil((now - later) / 10)))
    if (await hasDeleted(earlier)) return findLast(earlier, later, hasDeleted)
    later = earlier
  }
  return undefined
}

/** Bisects between a revision that passes a test and one that fails it. */
async function findLast(
  holds: number,
  fails: number,
  test: (revision: number) => Promise<boolean>,
): Promise<number> {
  if (fails - holds <= 1) return holds
  const middle = Math.floor((holds + fails) / 2)
  return (await test(middle)) ? findLast(middle, fails, test) : findLast(holds, middle, test)
}

/** Finds a namespace's last revision before its deletion started, since deleting a namespace spans many revisions. */
async function findBeforeTermination(
  keyspace: Keyspace,
  key: Buffer,
  from: number,
): Promise<number | undefined> {
  for (let [revision, left] = [from, 1000]; left > 0 && (await hasRevision(keyspace, revision)); left--) {
    const namespace = await keyspace.get(key, revision)
    if (namespace === undefined) return undefined
    if (!(await isBeingDeleted(namespace, (other) => keyspace.get(other, revision)))) return revision
    revision = namespace.modRevision - 1
  }
  return undefined
}
