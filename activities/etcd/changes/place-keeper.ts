import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { ActionError } from '../../common/failure.ts'
import { encryption } from '../backup/age.ts'
import { filesAt, type PlaceContext, type StoredFiles } from '../backup/files.ts'
import { type BackupPlace, findBackups } from '../backup/store.ts'
import type { EtcdCluster } from '../client/cluster.ts'
import { HistoryCompacted, RevisionTooLarge } from '../client/watch.ts'
import { chainAt, listChains, listPieces, mayContinue, revisionOf } from './chain.ts'
import { type ChainEnd, followMember, HistoryDiffers, retryPauseMs, WatchStalled } from './follow.ts'
import { noMark } from './piece.ts'

export interface KeeperWorld {
  readonly cluster: Cluster
  readonly etcd: EtcdCluster
  /** Its signal ends the writing of files, some time after `signal` has ended the watch. */
  readonly context: PlaceContext
  readonly signal: AbortSignal
  readonly storeEveryMs: number
  /** Gets a sentence when changes are lost for the backup. */
  readonly onBreak: (why: string) => void
}

/** For each 1,000 revisions that a watcher is behind, etcd reads all later ones (`syncWatchers` in mvcc/watchable_store.go). */
const mostBehind = 250_000

const briefTroubleMs = 2000
let nextTurnMs = 0

/** Each try costs new connections, so those of lasting troubles share ten a second, and leave the worker to its runs. */
function waitForTurnMs(): number {
  nextTurnMs = Math.max(nextTurnMs, performance.now()) + 100
  return nextTurnMs - performance.now()
}

/** Keeps the chain of one place going. Each place has a watch of its own, so none waits for another. */
export class PlaceKeeper {
  readonly place: BackupPlace
  /** Undefined until the place was read. */
  end: ChainEnd | undefined
  /** The last failure, until more is stored. */
  trouble = ''
  /** No member has answered since the last failure. */
  isClusterDown = false
  #broken: string | undefined
  #stalledAt: number | undefined

  constructor(place: BackupPlace) {
    this.place = place
  }

  /** Goes on after every failure, until the signal aborts. */
  async keep(world: KeeperWorld): Promise<void> {
    const { signal } = world
    for (let sinceMs = Date.now(); !signal.aborted;) {
      const wholeMs = this.end?.wholeMs ?? 0
      await this.#follow(world).catch((error: unknown) => this.#note(error))
      if ((this.end?.wholeMs ?? 0) > Math.max(wholeMs, sinceMs + 5000)) sinceMs = Date.now()
      const pauseMs = Math.max(
        retryPauseMs(sinceMs),
        Date.now() - sinceMs > briefTroubleMs ? waitForTurnMs() : 0,
      )
      await sleep(pauseMs, undefined, { signal }).catch(() => undefined)
    }
  }

  #note(error: unknown): void {
    this.isClusterDown = error instanceof NoMemberServes
    const stallsAgain = error instanceof WatchStalled && this.#stalledAt === this.end?.last
    if (error instanceof WatchStalled) this.#stalledAt = this.end?.last
    if (
      stallsAgain ||
      [HistoryCompacted, HistoryDiffers, RevisionTooLarge].some((kind) => error instanceof kind)
    )
      this.#broken = messageOf(error)
    else this.trouble = messageOf(error)
  }

  async #follow(world: KeeperWorld): Promise<never> {
    const { cluster, context, signal, storeEveryMs } = world
    const files = filesAt(context, cluster.name, this.place.host)
    const hosts = Object.values(cluster.members)
    // The place may also have the chains of another cluster with this name.
    this.end ??= await this.#readEnd(world, files, (await firstAnswering(world, hosts)).clusterId)
    const { host, clusterId, ...proof } = await firstAnswering(world, hosts)
    const { revision, askedMs } = proof
    this.isClusterDown = false
    const isSame = this.end?.chain.clusterId === clusterId
    const behind = isSame ? revision - (this.end?.last ?? 0) : 0
    if (behind < 0) this.#broken = `The cluster has gone back to the revision ${revision}.`
    if (behind > mostBehind) this.#broken = `It was more than ${mostBehind} revisions behind.`
    if (this.end === undefined || !isSame || this.#broken !== undefined) {
      if (isSame && this.end) {
        const since = `after ${new Date(this.end.wholeMs).toISOString()} (revision ${this.end.last})`
        world.onBreak(`The changes ${since} are not in ${this.place.host}. ${this.#broken}`)
      }
      const chain = chainAt(this.place, cluster.name, { clusterId, startMs: askedMs, from: revision })
      ;[this.end, this.#broken] = [{ chain, last: revision, wholeMs: askedMs, mark: noMark }, undefined]
    }
    return followMember({
      keyspace: (own) => world.etcd.endpoint(host).keyspace(own),
      files,
      encrypt: encryption(cluster),
      from: this.end,
      proof,
      storeEveryMs,
      anotherServes: () =>
        firstAnswering(
          world,
          hosts.filter((other) => other !== host),
        ).then(Boolean, () => false),
      onTrouble: (why) => (this.trouble = why),
      onStored: (end) => {
        if (end.wholeMs > (this.end?.wholeMs ?? 0)) this.trouble = ''
        this.end = end
      },
      signal,
    })
  }

  /** The list begins at the newest snapshot if it can, because a chain has a piece for each second. */
  async #readEnd(
    { cluster, context }: KeeperWorld,
    files: StoredFiles,
    clusterId: string,
  ): Promise<ChainEnd | undefined> {
    const chain = (await listChains(files, this.place, cluster.name)).findLast(
      (one) => one.clusterId === clusterId,
    )
    if (chain === undefined) return undefined
    const { backups } = await findBackups(context, cluster.name, [this.place])
    const newest = backups.find(({ manifest }) => mayContinue(chain, manifest))?.manifest
    const late = newest ? await listPieces(files, chain.directory, revisionOf(newest)) : []
    const pieces = late.length > 0 ? late : await listPieces(files, chain.directory, 0)
    const last = pieces.toSorted((a, b) => a.last - b.last || a.wholeMs - b.wholeMs).at(-1)
    return last && { chain, last: last.last, wholeMs: last.wholeMs, mark: last.mark }
  }
}

class NoMemberServes extends ActionError {}

async function firstAnswering({ etcd, signal }: KeeperWorld, hosts: readonly string[]) {
  const askedMs = Date.now()
  const stop = new AbortController()
  const own = AbortSignal.any([signal, stop.signal])
  const asked = hosts.map(async (host) => ({
    host,
    askedMs,
    ...(await etcd.endpoint(host).keyspace(own).now()),
    answeredMs: Date.now(),
  }))
  try {
    return await Promise.any(asked)
  } catch (error) {
    const [first]: unknown[] = error instanceof AggregateError ? error.errors : [error]
    throw new NoMemberServes(`No member serves a read through the quorum. ${messageOf(first)}`)
  } finally {
    stop.abort()
  }
}
