import { setTimeout as sleep } from 'node:timers/promises'
import { ActionError } from '../../common/failure.ts'
import { turns } from '../../common/turns.ts'
import type { Transform } from '../backup/age.ts'
import { pathIn, type StoredFiles } from '../backup/files.ts'
import { allKeys, type Keyspace, noLease, type WatchedRevision } from '../client/keyspace.ts'
import type { Chain } from './chain.ts'
import { type ChangedRevision, encodePiece, eventsOf, markOf, noMark, type ChangePiece } from './piece.ts'

/** The end of a chain, as far as it is known to be stored. */
export interface ChainEnd extends Pick<ChangePiece, 'last' | 'wholeMs' | 'mark'> {
  readonly chain: Chain
}

export interface Following {
  readonly keyspace: (signal: AbortSignal) => Keyspace
  readonly files: StoredFiles
  readonly encrypt: Transform | undefined
  readonly from: ChainEnd
  /** Called whenever more is stored, and when a later time is known to have no more changes. */
  readonly onStored: (end: ChainEnd) => void
  readonly signal: AbortSignal
}

/** The cluster has another history than the chain. */
export class HistoryDiffers extends ActionError {}

const storeEveryMs = 1000
const askEveryMs = 500
/** While nothing is written, an empty piece says so. */
const idleEveryMs = 60_000
/** A member whose watch delivers nothing for so long, although the cluster has gone on, is left. */
const stalledMs = 3000
const pieceBytes = 8 * 2 ** 20
const mostLeaseQuestions = 50

/**
 * Watches one member and stores the changes in one place, until something fails. It stores what it has before it throws.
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
  #hasFailed = false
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
  }

  /** The watch begins with the last stored revision, to see whether the cluster still has the same one. */
  async receive(): Promise<never> {
    for await (const revisions of this.#keyspace.watch(allKeys, this.#end.last))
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
    if (revision === last ? ![noMark, markOf(events)].includes(mark) : revision !== last + 1)
      throw new HistoryDiffers(`The cluster has other changes at the revision ${revision} than the backup.`)
    this.#end = { ...this.#end, last: revision, ...(revision === last && { mark: markOf(events) }) }
    if (revision === last) return
    this.#revisions.push({ revision, afterMs: wholeMs, beforeMs: Date.now(), events })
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

  async prove(): Promise<never> {
    const signal = this.#signal
    for (;;) {
      await sleep(askEveryMs, undefined, { signal })
      const askedMs = Date.now()
      const { revision, clusterId } = await this.#keyspace.now()
      if (clusterId !== this.#end.chain.clusterId) throw new ActionError('The member has another cluster ID.')
      while (this.#end.last < revision) {
        if (Date.now() - Math.max(askedMs, this.#receivedMs) > stalledMs)
          throw new ActionError('The watch delivers no changes.')
        await sleep(10, undefined, { signal })
      }
      this.#end = { ...this.#end, wholeMs: askedMs }
    }
  }

  async keepStoring(): Promise<never> {
    for (let nextMs = performance.now(); ;) {
      nextMs = Math.max(nextMs + storeEveryMs, performance.now())
      await sleep(nextMs - performance.now(), undefined, { signal: this.#signal })
      await this.store({ alsoEmpty: Date.now() - this.#storedMs > idleEveryMs })
    }
  }

  /** After a failure it stores nothing more, because that would leave a hole. */
  store({ alsoEmpty = false } = {}): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#hasFailed) return
      const { files, encrypt, onStored, from } = this.#following
      const newest = this.#revisions.at(-1)
      if (newest) this.#end = { ...this.#end, mark: markOf(newest.events) }
      const end = this.#end
      const hasNews = end.wholeMs > Math.max(from.wholeMs, this.#storedMs)
      if (this.#revisions.length > 0 || (alsoEmpty && hasNews)) {
        const changes = { revisions: this.#revisions, leases: this.#leases }
        ;[this.#revisions, this.#leases, this.#bytes, this.#hasFailed] = [[], {}, 0, true]
        const { name, bytes } = await encodePiece(end, changes, encrypt)
        await files.put(pathIn(end.chain.directory, name), bytes)
        ;[this.#storedMs, this.#hasFailed] = [end.wholeMs, false]
      }
      onStored(end)
    })
  }
}
