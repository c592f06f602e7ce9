import { setImmediate as nextTurn } from 'node:timers/promises'
import { z } from 'zod'
import { bytesText } from '../../../../dsl/util/duration.ts'
import { ActionError } from '../../../common/failure.ts'
import { count } from './answers.ts'
import type { Channel } from './channel.ts'
import { EtcdError, ifAnswered } from './errors.ts'
import { maxResponseBytes } from './grpc-call.ts'
import type { StoredKey } from './stored-key.ts'

export interface WatchedRevision {
  readonly revision: number
  readonly events: readonly (StoredKey & { readonly isDelete: boolean })[]
}

export class HistoryCompacted extends ActionError {
  /** The oldest revision that can be watched. */
  readonly oldest: number

  constructor(oldest: number) {
    super(`etcd has compacted its history before revision ${oldest}.`)
    this.oldest = oldest
  }
}

export class RevisionTooLarge extends ActionError {
  readonly revision: number

  constructor(revision: number) {
    super(
      `A single batch of changes starting at revision ${revision} exceeds ${bytesText(maxResponseBytes)}.`,
    )
    this.revision = revision
  }
}

interface Watching {
  readonly channel: Channel
  readonly range: object
  readonly signal: AbortSignal
  readonly countAt: (revision: number) => Promise<{ count: number; header: { revision: number } }>
}

/** A lagging watcher receives this many revisions per message: `watchBatchMaxRevs` in mvcc/watcher_group.go. */
export const batchRevisions = 1000
/** Fragmenting this many small events takes the member a few seconds. */
const mostDeletedKeys = 20_000

/**
 * Yields complete revisions. Requests fragments only if large values make a message too big, because etcd recomputes a
 * fragment's size for each event it adds, which takes minutes for a large delete (`sendFragments` in v3rpc/watch.go).
 */
export async function* watch(watching: Watching, from: number): AsyncGenerator<readonly WatchedRevision[]> {
  for (let [next, fragment] = [from, false]; ; fragment = !fragment)
    try {
      for await (const revisions of receive(watching, next, fragment)) {
        yield revisions
        next = (revisions.at(-1)?.revision ?? next) + 1
      }
    } catch (error) {
      if (!(error instanceof EtcdError) || error.code !== 'answerTooLarge') throw error
      if (fragment || (await mayDeleteMany(watching, next))) throw new RevisionTooLarge(next)
    }
}

async function mayDeleteMany({ countAt }: Watching, from: number): Promise<boolean> {
  const before = await ifAnswered(countAt(from - 1))
  if (!before) return true
  const after = await ifAnswered(countAt(Math.min(before.header.revision, from - 1 + batchRevisions)))
  return !after || before.count - after.count > mostDeletedKeys
}

const watchAnswer = z.object({
  canceled: z.boolean(),
  cancel_reason: z.string(),
  compact_revision: count,
  fragment: z.boolean(),
  events: z.custom<readonly { readonly type: number; readonly kv: StoredKey }[]>(),
})

/**
 * Runs one watch, stopping after one batch if `fragment` is set. etcd keeps sending after the client has closed its
 * side (`recvLoop` in v3rpc/watch.go).
 */
async function* receive({ channel, range, signal }: Watching, from: number, fragment: boolean) {
  const request = { create_request: { ...range, start_revision: from, fragment } }
  const revisions: { revision: number; events: WatchedRevision['events'][number][] }[] = []
  let bytes = 0
  for await (const parts of channel.stream('Watch', request, { timeoutMs: 3_600_000, signal })) {
    let continues = false
    for (const part of z.custom<Iterable<unknown>>().parse(parts)) {
      const answer = watchAnswer.parse(part)
      if (answer.compact_revision > 0) throw new HistoryCompacted(answer.compact_revision)
      if (answer.canceled) throw new ActionError(`etcd cancelled the watch: ${answer.cancel_reason}.`)
      continues ||= answer.fragment
      for (const { type, kv } of answer.events) {
        if (revisions.at(-1)?.revision !== kv.modRevision) {
          revisions.push({ revision: kv.modRevision, events: [] })
          bytes = 0
        }
        bytes += kv.key.length + kv.value.length
        if (bytes > maxResponseBytes) throw new RevisionTooLarge(kv.modRevision)
        revisions.at(-1)?.events.push(Object.assign(kv, { isDelete: type === 1 }))
      }
      if (answer.events.length <= 1000) continue
      if (revisions.length > 1) yield revisions.splice(0, revisions.length - 1)
      await nextTurn()
    }
    const whole = revisions.splice(0, revisions.length - Number(continues))
    if (whole.length > 0) yield whole
    if (whole.length > 0 && fragment && !continues) return
  }
  throw new ActionError('etcd closed the watch.')
}
