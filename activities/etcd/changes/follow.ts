import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../../dsl/util/text.ts'
import { ActionError } from '../../common/failure.ts'
import { turns } from '../../common/turns.ts'
import type { Transform } from '../backup/age.ts'
import { pathIn, type StoredFiles } from '../backup/files.ts'
import { allKeys, type Keyspace, noLease } from '../client/keyspace.ts'
import type { WatchedRevision } from '../client/watch.ts'
import type { Chain } from './chain.ts'
import {
  type ChangedRevision,
  encodePiece,
  eventsOf,
  markOf,
  mostUncertaintyMs,
  noMark,
  type ChangePiece,
  type TimeSpan,
  untimedName,
} from './piece.ts'

/** The end of a chain, as far as it is known to be stored. */
export interface ChainEnd extends Pick<ChangePiece, 'last' | 'wholeMs' | 'mark'> {
  readonly chain: Chain
}

/** A read through the quorum: writes before `askedMs` have at most this revision, and none after `answeredMs` has. */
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
  readonly proof: Proof
  readonly storeEveryMs: number
  readonly anotherServes: () => Promise<boolean>
  /** Gets the failures that it waits out. */
  readonly onTrouble: (why: string) => void
  /** Called whenever more is stored, and when a later time is known to have no more changes. */
  readonly onStored: (end: ChainEnd) => void
  readonly signal: AbortSignal
}

/** The cluster has another history than the chain. */
export class HistoryDiffers extends ActionError {}

/** The member serves reads, and its watch delivers nothing. */
export class WatchStalled extends ActionError {}

const askEveryMs = 500
/** While nothing is written, an empty piece says so. */
const idleEveryMs = 60_000
/** etcd needs some seconds to collect the events of a million deleted keys. */
const stalledMs = 120_000
/** A larger revision gets no mark, so that no later watch asks for it again. */
const mostMarkedEvents = 10_000
const pieceBytes = 8 * 2 ** 20
const mostLeaseQuestions = 50

/**
 * Watches one member and stores the changes in one place, until something fails. It stores what it has before it throws.
 * A new watch makes the member read its history again, so this one outlasts a busy member and a dead place.
 * A watch carries no times, so reads through the quorum tell up to when the changes are whole.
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
  /** The end of the received changes. Its mark is set when they are stored. */
  #end: ChainEnd
  #storedMs = 0
  #changedMs = 0
  #hasFailed = false
  #isStoring = false
  /** The proofs whose revisions have not arrived yet. */
  readonly #proofs: Proof[]
  #untimed: TimeSpan[] = []
  #revisions: ChangedRevision[] = []
  #bytes = 0
  #receivedMs = Date.now()
  #leases: Record<string, number> = {}
  readonly #knownLeases = new Set([noLease])
  #leaseQuestions = 0

  constructor(following: Following, signal: AbortSignal) {
    this.#following = following
    this.#keyspace = following.keyspace(signal)
    this.#signal = signal
    this.#end = following.from
    this.#proofs = [following.proof]
    this.#settle()
  }

  /** With a mark, the watch begins at the last stored revision, to see whether the cluster still has the same one. */
  async receive(): Promise<never> {
    const { last, mark } = this.#end
    for await (const revisions of this.#keyspace.watch(allKeys, mark === noMark ? last + 1 : last))
      for (const revision of revisions) {
        this.#take(revision)
        if (this.#bytes > pieceBytes) await this.store()
        this.#receivedMs = Date.now()
      }
    throw new ActionError('The watch has ended.')
  }

  #take(watched: WatchedRevision): void {
    const [{ revision }, { last, mark, wholeMs }] = [watched, this.#end]
    const events = eventsOf(watched)
    if (revision === last ? markOf(events) !== mark : revision !== last + 1)
      throw new HistoryDiffers(`The cluster has other changes at the revision ${revision} than the backup.`)
    if (revision === last) return
    const beforeMs = this.#proofs[0]?.answeredMs ?? Date.now()
    this.#revisions.push({ revision, afterMs: wholeMs, beforeMs, events })
    if (beforeMs - wholeMs > mostUncertaintyMs)
      this.#untimed = [
        ...this.#untimed.filter(({ fromMs }) => fromMs !== wholeMs),
        { fromMs: wholeMs, untilMs: beforeMs },
      ]
    this.#end = { ...this.#end, last: revision }
    this.#changedMs = Date.now()
    this.#settle()
    for (const { key, value, lease } of watched.events) {
      this.#bytes += key.length + value.length + 50
      this.#learnLease(lease)
    }
  }

  /** No piece waits for the answer. */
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
      const askedMs = Date.now()
      const now = await this.#keyspace.now().catch(async (error: unknown) => {
        onTrouble(messageOf(error))
        if (++failures > 1 && (await anotherServes())) throw error
      })
      if (!now) continue
      failures = 0
      if (now.clusterId !== this.#end.chain.clusterId)
        throw new ActionError('The member has another cluster ID.')
      if (this.#proofs.at(-1)?.revision !== now.revision)
        this.#proofs.push({ askedMs, answeredMs: Date.now(), revision: now.revision })
      if (this.#proofs.length > 100_000) this.#proofs.splice(-2, 1)
      this.#settle()
      const sinceMs = Math.max(this.#proofs[0]?.askedMs ?? Infinity, this.#receivedMs)
      if (!this.#isStoring && Date.now() - sinceMs > stalledMs)
        throw new WatchStalled('The watch delivers no changes.')
    }
  }

  async keepStoring(): Promise<never> {
    for (let nextMs = performance.now(); ;) {
      nextMs = Math.max(nextMs + this.#following.storeEveryMs, performance.now())
      await sleep(nextMs - performance.now(), undefined, { signal: this.#signal })
      // The name of the last piece with changes has a time from before them.
      const isUnproven = this.#storedMs < this.#changedMs && this.#changedMs <= this.#end.wholeMs
      await this.store({ alsoEmpty: isUnproven || Date.now() - this.#storedMs > idleEveryMs })
    }
  }

  /** After a failure it stores nothing more, because that would leave a hole. */
  store({ alsoEmpty = false } = {}): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#hasFailed) return
      const { encrypt, onStored, from } = this.#following
      const newest = this.#revisions.at(-1)
      if (newest)
        this.#end = {
          ...this.#end,
          mark: newest.events.length > mostMarkedEvents ? noMark : markOf(newest.events),
        }
      const end = this.#end
      const hasNews = end.wholeMs > Math.max(from.wholeMs, this.#storedMs)
      if (this.#revisions.length > 0 || (alsoEmpty && hasNews)) {
        const changes = { revisions: this.#revisions, leases: this.#leases }
        ;[this.#revisions, this.#leases, this.#bytes, this.#hasFailed] = [[], {}, 0, true]
        const untimed = this.#untimed.splice(0)
        const { name, bytes } = await encodePiece(end, changes, encrypt)
        for (const span of untimed) await this.#put(untimedName(span), Buffer.alloc(0))
        await this.#put(name, bytes)
        ;[this.#storedMs, this.#hasFailed] = [end.wholeMs, false]
      }
      onStored(end)
    })
  }

  /** Tries until the follower is stopped. Meanwhile the watch is not read once a piece is full. */
  async #put(name: string, bytes: Buffer): Promise<void> {
    const { files, onTrouble, signal } = this.#following
    for (const beganMs = Date.now(); ;)
      try {
        this.#isStoring = true
        await files.put(pathIn(this.#end.chain.directory, name), bytes)
        if (Date.now() - beganMs > 1000) this.#receivedMs = Date.now()
        this.#isStoring = false
        return
      } catch (error) {
        onTrouble(messageOf(error))
        await sleep(retryPauseMs(beganMs), undefined, { signal })
      }
  }
}

/** The pause grows with the trouble. */
export const retryPauseMs = (sinceMs: number): number =>
  Math.min(30_000, 100 + (Date.now() - sinceMs) / 4) * (0.75 + Math.random() / 4)
