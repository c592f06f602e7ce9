import { RefusedError } from '../../common/failure.ts'
import { EtcdError } from '../client/errors.ts'
import { allKeys, type Keyspace, type KeyRange } from '../client/keyspace.ts'
import { HistoryCompacted } from '../client/watch.ts'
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

/** A watch reads the history under the lock that writes need, so it gets only one batch. Older states are read by revision. */
const watchedRevisions = 1000

/** Returns the revision before the last deletion of some keys. Throws `RefusedError` if the history has none. */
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
    `No state before a deletion of ${text} was found in the history of the cluster. Name a time, so that the backups are used.`,
    { code: 'state-unavailable' },
  )
}

/** A watch on some keys does not say when it has sent all old changes. So it watches all, where every revision has an event. */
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

/** Goes back in growing steps to a state with a key that was deleted since. It misses a key that lived between two steps. */
async function findByReads(keyspace: Keyspace, range: KeyRange, now: number): Promise<number | undefined> {
  const present = new Set<string>()
  const keysAt = async function* (revision: number) {
    let count = 0
    for await (const { key, createRevision } of keyspace.list(range, revision)) {
      if (++count > mostKeys)
        throw new RefusedError(`These are more than ${mostKeys} keys. Name a longer prefix.`, {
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

/** Bisects between a revision for which a test holds and one for which it does not. */
async function findLast(
  holds: number,
  fails: number,
  test: (revision: number) => Promise<boolean>,
): Promise<number> {
  if (fails - holds <= 1) return holds
  const middle = Math.floor((holds + fails) / 2)
  return (await test(middle)) ? findLast(middle, fails, test) : findLast(holds, middle, test)
}

/** A namespace is deleted over many revisions. Goes back through its versions to the last one before that began. */
async function findBeforeTermination(
  keyspace: Keyspace,
  key: Buffer,
  from: number,
): Promise<number | undefined> {
  for (let [revision, left] = [from, 1000]; left > 0 && (await hasRevision(keyspace, revision)); left--) {
    const namespace = await keyspace.get(key, revision)
    if (namespace === undefined) return undefined
    if (
      !(await isBeingDeleted(namespace, async (other) => (await keyspace.get(other, revision)) !== undefined))
    )
      return revision
    revision = namespace.modRevision - 1
  }
  return undefined
}
