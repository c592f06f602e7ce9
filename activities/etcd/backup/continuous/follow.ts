import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../../../dsl/util/text.ts'
import { ActionError } from '../../../common/failure.ts'
import { turns } from '../../../common/turns.ts'
import type { Transform } from '../snapshots/age.ts'
import { pathIn, type StoredFiles } from '../snapshots/files.ts'
import { allKeys, type Keyspace, noLease } from '../../access/client/keyspace.ts'
import type { WatchedRevision } from '../../access/client/watch.ts'
import type { Chain } from './chain.ts'
import {
  type ChangedRevision,
  encodeSegment,
  eventsOf,
  eventsFingerprint,
  maxUncertaintyMs,
  noMark,
  type ChangeSegment,
  spanName,
  type TimeSpan,
} from './piece.ts'
import type { ClusterTime } from '../snapshots/clock.ts'

/** The last position in a chain that is known to be stored. */
export interface ChainEnd extends Pick<ChangeSegment, 'last' | 'wholeMs' | 'mark'> {
  readonly chain: Chain
}

/**
 * The result of a linearizable read. Writes before `askedMs` have at most this revision; writes after `answeredMs` have
 * a higher one.
 */
export interface Proof {
  readonly askedMs: number
  readonly answeredMs: number
  readonly revision: number
}

export interface Following {
  readonly keyspace: (signal: AbortSignal) => Keyspace
  readonly files: StoredFiles
  readonly encrypt: Transform | undefined
  readonly from: ChainEnd
  /** Tells the time for labels. Durations are measured with the monotonic clock. */
  readonly readTime: () => Promise<ClusterTime>
  readonly proof: Proof
  readonly storeEveryMs: number
  readonly anotherServes: () => Promise<boolean>
  /** Called with each failure that is being retried. */
  readonly onTrouble: (why: string) => void
  /** Called when more changes are stored, or when the chain is known to be complete up to a later time. */
  readonly onStored: (end: ChainEnd) => void
  readonly signal: AbortSignal
}

/** Thrown when the cluster's history differs from the chain's. */
export class HistoryDiffers extends ActionError {}

/** Thrown when the member serves reads but its watch delivers no events. */
export class WatchStalled extends ActionError {}

const askEveryMs = 500
/** How often an empty segment is stored to show that there have been no writes. */
export const idleEveryMs = 60_000
/** etcd takes several seconds to collect the events for a million deleted keys. */
const stalledMs = 120_000
/**
 * A revision with more events than this gets no fingerprint (`mark`), so that later watches do not fetch that revision
 * again.
 */
const mostMarkedEvents = 10_000
const pieceBytes = 8 * 2 ** 20
const mostLeaseQuestions = 50

/**
 * Watches one member and stores its changes in one destination until something fails. Flushes before it throws.
 * A new watch makes the member reread its history, so the watch stays open while the member is busy or the
 * destination is down. Watch events have no timestamps, so linearizable reads establish the time up to which the
 * changes are complete.
 */
export async function followMember(following: Following): Promise<never> {
  const stop = new AbortController()
  const signal = AbortSignal.any([following.signal, stop.signal])
  const follower = new Follower(following, signal)
  const works = [follower.receive(), follower.prove(), follower.keepStoring()]
  try {
    return await Promise.race(works)
  } finally {
    stop.abort()
    await Promise.allSettled(works)
    await follower.store({ alsoEmpty: true })
  }
}

class Follower {
  readonly #following: Following
  readonly #keyspace: Keyspace
  readonly #signal: AbortSignal
  readonly #inTurn = turns()
  /** The position of the last received change. Its `mark` is set when the changes are stored. */
  #end: ChainEnd
  #storedMs = 0
  #changedMs = 0
  #hasFailed = false
  #isStoring = false
  /** The linearizable reads whose revisions the watch has not delivered yet. */
  readonly #proofs: Proof[]
  #untimed: TimeSpan[] = []
  #revisions: ChangedRevision[] = []
  #bytes = 0
  /** The period that is marked as skewed, and the marks that are not stored yet. */
  readonly #skewed: { span?: TimeSpan; readonly due: TimeSpan[] } = { due: [] }
  #nowMs: number
  #receivedMs = performance.now()
  #leases: Record<string, number> = {}
  readonly #knownLeases = new Set([noLease])
  #leaseQuestions = 0

  constructor(following: Following, signal: AbortSignal) {
    this.#following = following
    this.#keyspace = following.keyspace(signal)
    this.#signal = signal
    this.#end = following.from
    this.#proofs = [following.proof]
    this.#nowMs = following.proof.answeredMs
    this.#settle()
  }

  /**
   * Receives changes. If the last stored revision has a fingerprint, the watch starts there to verify that the
   * cluster's copy still matches.
   */
  async receive(): Promise<never> {
    const { last, mark } = this.#end
    for await (const revisions of this.#keyspace.watch(allKeys, mark === noMark ? last + 1 : last)) {
      const receivedMs = await this.#readTime()
      for (const revision of revisions) {
        this.#take(revision, receivedMs)
        if (this.#bytes > pieceBytes) await this.store()
        this.#receivedMs = performance.now()
      }
    }
    throw new ActionError('The watch was closed.')
  }

  /** While two clocks contradict each other, marks the time by either of them, a minute in advance. */
  async #readTime(): Promise<number> {
    const { ms, ownMs } = await this.#following.readTime()
    const { span, due } = this.#skewed
    const [fromMs, untilMs] = [Math.min(ms, ownMs ?? ms), Math.max(ms, ownMs ?? ms)]
    if (ownMs !== undefined && !(span && span.fromMs <= fromMs && untilMs <= span.untilMs))
      due.push((this.#skewed.span = { fromMs: fromMs - maxUncertaintyMs, untilMs: untilMs + idleEveryMs }))
    return (this.#nowMs = ms)
  }

  #take(watched: WatchedRevision, receivedMs: number): void {
    const [{ revision }, { last, mark, wholeMs }] = [watched, this.#end]
    const events = eventsOf(watched)
    if (revision === last ? eventsFingerprint(events) !== mark : revision !== last + 1)
      throw new HistoryDiffers(`The cluster and the backup have different changes at revision ${revision}.`)
    if (revision === last) return
    const beforeMs = this.#proofs[0]?.answeredMs ?? receivedMs
    this.#revisions.push({ revision, afterMs: wholeMs, beforeMs, events })
    if (beforeMs - wholeMs > maxUncertaintyMs)
      this.#untimed = [
        ...this.#untimed.filter(({ fromMs }) => fromMs !== wholeMs),
        { fromMs: wholeMs, untilMs: beforeMs },
      ]
    this.#end = { ...this.#end, last: revision }
    this.#changedMs = receivedMs
    this.#settle()
    for (const { key, value, lease } of watched.events) {
      this.#bytes += key.length + value.length + 50
      this.#learnLease(lease)
    }
  }

  /** Fetches a lease's TTL in the background, so that it never delays a segment. */
  #learnLease(id: string): void {
    if (this.#knownLeases.has(id) || this.#leaseQuestions >= mostLeaseQuestions) return
    if (this.#knownLeases.size > 100_000) this.#knownLeases.clear()
    this.#knownLeases.add(noLease).add(id)
    this.#leaseQuestions++
    void this.#keyspace
      .leaseSeconds(id)
      .then(
        (seconds) => seconds !== undefined && (this.#leases[id] = seconds),
        () => this.#knownLeases.delete(id),
      )
      .finally(() => this.#leaseQuestions--)
  }

  #settle(): void {
    while ((this.#proofs[0]?.revision ?? Infinity) <= this.#end.last)
      this.#end = { ...this.#end, wholeMs: this.#proofs.shift()?.askedMs ?? 0 }
  }

  async prove(): Promise<never> {
    const { anotherServes, onTrouble } = this.#following
    for (let failures = 0; ;) {
      await sleep(askEveryMs, undefined, { signal: this.#signal })
      const [askedMs, sentMs] = [await this.#readTime(), performance.now()]
      const now = await this.#keyspace.now().catch(async (error: unknown) => {
        onTrouble(messageOf(error))
        if (++failures > 1 && (await anotherServes())) throw error
      })
      if (!now) continue
      failures = 0
      if (now.clusterId !== this.#end.chain.clusterId)
        throw new ActionError('The member has a different cluster ID.')
      if (this.#proofs.length === 0) this.#receivedMs = sentMs
      if (this.#proofs.at(-1)?.revision !== now.revision)
        this.#proofs.push({ askedMs, answeredMs: await this.#readTime(), revision: now.revision })
      if (this.#proofs.length > 100_000) this.#proofs.splice(-2, 1)
      this.#settle()
      if (!this.#isStoring && this.#proofs.length > 0 && performance.now() - this.#receivedMs > stalledMs)
        throw new WatchStalled('The watch is not delivering any changes.')
    }
  }

  async keepStoring(): Promise<never> {
    for (let nextMs = performance.now(); ;) {
      nextMs = Math.max(nextMs + this.#following.storeEveryMs, performance.now())
      await sleep(nextMs - performance.now(), undefined, { signal: this.#signal })
      // The timestamp in the name of the last non-empty segment predates the changes in that segment, so an empty
      // segment must follow.
      const isUnproven = this.#storedMs < this.#changedMs && this.#changedMs <= this.#end.wholeMs
      await this.store({ alsoEmpty: isUnproven || Math.abs(this.#nowMs - this.#storedMs) > idleEveryMs })
    }
  }

  /** Stores the buffered changes. Stores nothing more after a failure, because that would leave a gap. */
  store({ alsoEmpty = false } = {}): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#hasFailed) return
      const { encrypt, onStored, from } = this.#following
      const newest = this.#revisions.at(-1)
      if (newest)
        this.#end = {
          ...this.#end,
          mark: newest.events.length > mostMarkedEvents ? noMark : eventsFingerprint(newest.events),
        }
      const end = this.#end
      const hasNews = end.wholeMs !== (this.#storedMs || from.wholeMs)
      if (this.#revisions.length > 0 || (alsoEmpty && hasNews)) {
        const changes = { revisions: this.#revisions, leases: this.#leases }
        ;[this.#revisions, this.#leases, this.#bytes, this.#hasFailed] = [[], {}, 0, true]
        const spans = [
          ...this.#untimed.splice(0).map((span) => spanName('untimed', span)),
          ...this.#skewed.due.splice(0).map((span) => spanName('skewed', span)),
        ]
        const { name, bytes } = await encodeSegment(end, changes, encrypt)
        for (const span of spans) await this.#put(span, Buffer.alloc(0))
        await this.#put(name, bytes)
        ;[this.#storedMs, this.#hasFailed] = [end.wholeMs, false]
      }
      onStored(end)
    })
  }

  /**
   * Writes a file, retrying until the follower is stopped. Meanwhile, reading from the watch pauses once a segment is
   * full.
   */
  async #put(name: string, bytes: Buffer): Promise<void> {
    const { files, onTrouble, signal } = this.#following
    for (const beganMs = performance.now(); ;)
      try {
        this.#isStoring = true
        await files.put(pathIn(this.#end.chain.directory, name), bytes)
        if (performance.now() - beganMs > 1000) this.#receivedMs = performance.now()
        this.#isStoring = false
        return
      } catch (error) {
        onTrouble(messageOf(error))
        await sleep(retryPauseMs(beganMs), undefined, { signal })
      }
  }
}

/** Returns a retry delay that grows the longer the failure has lasted, by the monotonic clock. */
export const retryPauseMs = (sinceMs: number): number =>
  Math.min(30_000, 100 + (performance.now() - sinceMs) / 4) * (0.75 + Math.random() / 4)
