import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import { ActionError } from '../../../common/failure.ts'
import { encryption } from '../snapshots/age.ts'
import { filesAt, type DestinationContext, type StoredFiles } from '../snapshots/files.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import type { EtcdCluster } from '../../access/client/cluster.ts'
import { HistoryCompacted, RevisionTooLarge } from '../../access/client/watch.ts'
import { chainAt } from './chain.ts'
import { type ChainEnd, followMember, HistoryDiffers, retryPauseMs, WatchStalled } from './follow.ts'
import { noMark } from './piece.ts'
import { Upkeep } from './upkeep.ts'
import { readExportMarker } from '../snapshots/exported.ts'
import { whyWithheld } from '../snapshots/unencrypted.ts'
import { readChainEnd } from './chain-end.ts'
import type { ClusterTime } from '../snapshots/clock.ts'
import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'

export interface KeeperWorld {
  readonly cluster: Cluster
  readonly etcd: EtcdCluster
  /** The context for file writes. Its signal aborts shortly after `signal` has stopped the watch. */
  readonly context: DestinationContext
  readonly signal: AbortSignal
  readonly storeEveryMs: number
  readonly readTime: () => Promise<ClusterTime>
  /** Returns why the destination's host has no room for that many bytes, or "". */
  readonly whyNoRoom: (bytes: number) => Promise<string>
  /** Called with an explanation when the backup has missed changes. */
  readonly onBreak: (why: string) => void
}

/**
 * The maximum lag in revisions before a new chain is started. Catching up is expensive, because etcd rereads all later
 * revisions for every batch of 1,000 (`syncWatchers` in mvcc/watchable_store.go).
 */
const mostBehind = 250_000

const briefTroubleMs = 2000
let nextTurnMs = 0

/**
 * Limits retries of persistent failures to ten per second in total. Each retry opens new connections, so unlimited
 * retries would starve the worker's runs.
 */
function waitForTurnMs(): number {
  nextTurnMs = Math.max(nextTurnMs, performance.now()) + 100
  return nextTurnMs - performance.now()
}

/**
 * Maintains the chain in one backup destination. Each destination has its own watch, so destinations do not block each
 * other.
 */
export class DestinationKeeper {
  readonly place: BackupLocation
  readonly upkeep = new Upkeep()
  /** Undefined until the destination has been read. */
  end: ChainEnd | undefined
  /** The last error. Cleared when more changes are stored. */
  trouble = ''
  /** True if no member has responded since the last failure. */
  isClusterDown = false
  /** True if the cluster responds, but nothing may be uploaded to this bucket. */
  isWithheld = false
  #advancedMs = 0
  #broken: string | undefined
  #stalledAt: number | undefined

  constructor(place: BackupLocation) {
    this.place = place
  }

  /** Follows the cluster, retrying after every failure, until the signal aborts. */
  async keep(world: KeeperWorld): Promise<void> {
    const { signal } = world
    for (let sinceMs = performance.now(); !signal.aborted;) {
      await this.#follow(world).catch((error: unknown) => this.#note(error))
      if (this.#advancedMs > sinceMs + 5000) sinceMs = performance.now()
      const turnMs = performance.now() - sinceMs > briefTroubleMs ? waitForTurnMs() : 0
      await sleep(Math.max(retryPauseMs(sinceMs), turnMs), undefined, { signal }).catch(() => undefined)
    }
  }

  #note(error: unknown): void {
    this.isClusterDown = error instanceof NoMemberServes
    const stallsAgain = error instanceof WatchStalled && this.#stalledAt === this.end?.last
    if (error instanceof WatchStalled) this.#stalledAt = this.end?.last
    const isGap = [HistoryCompacted, HistoryDiffers, RevisionTooLarge].some((kind) => error instanceof kind)
    if (stallsAgain || isGap) this.#broken = messageOf(error)
    else this.trouble = messageOf(error)
  }

  async #follow(world: KeeperWorld): Promise<never> {
    const { cluster, context, signal, storeEveryMs } = world
    const files = filesAt(context, cluster.name, this.place.host)
    const hosts = Object.values(cluster.members)
    this.isWithheld = false
    const withheld = this.end ? '' : await whyWithheld(context, cluster, this.place)
    if (withheld !== '') {
      await firstAnswering(world, hosts)
      this.isWithheld = true
      throw new ActionError(withheld)
    }
    // The destination may also hold chains from a different cluster with the same name.
    this.end ??= await readChainEnd(world, this.place, (await firstAnswering(world, hosts)).clusterId)
    const { host, clusterId, ...proof } = await firstAnswering(world, hosts)
    const { revision, askedMs } = proof
    this.isClusterDown = false
    // The restore of an export can keep the cluster ID. It is not a gap.
    const exported = await readExportMarker(cluster, world.etcd.endpoint(host).keyspace(signal))
    const isSame = this.end?.chain.clusterId === clusterId && (exported?.since ?? 0) <= this.end.last
    const behind = isSame ? revision - (this.end?.last ?? 0) : 0
    if (behind < 0) this.#broken = `The cluster has reverted to revision ${revision}.`
    if (behind > mostBehind) this.#broken = `The backup fell more than ${mostBehind} revisions behind.`
    if (this.end === undefined || !isSame || this.#broken !== undefined) {
      if (isSame && this.end) {
        const since = `after ${new Date(this.end.wholeMs).toISOString()} (revision ${this.end.last})`
        world.onBreak(`The changes ${since} are missing from ${this.place.host}. ${this.#broken}`)
      }
      const chain = chainAt(this.place, cluster.name, { clusterId, startMs: askedMs, from: revision })
      ;[this.end, this.#broken] = [{ chain, last: revision, wholeMs: askedMs, mark: noMark }, undefined]
    }
    const others = hosts.filter((other) => other !== host)
    return followMember({
      keyspace: (own) => world.etcd.endpoint(host).keyspace(own),
      files: isNoHost(this.place.host) ? files : withinRoom(files, world),
      encrypt: encryption(cluster),
      from: this.end,
      proof,
      storeEveryMs,
      readTime: world.readTime,
      anotherServes: () => firstAnswering(world, others).then(Boolean, () => false),
      onTrouble: (why) => (this.trouble = why),
      onStored: (end) => {
        if (end.wholeMs !== this.end?.wholeMs) [this.trouble, this.#advancedMs] = ['', performance.now()]
        this.end = end
      },
      signal,
    })
  }
}

/** One measurement of the free space allows this many bytes, for this long. */
const allowance = { bytes: 32 * 2 ** 20, ms: 30_000 }

/** Makes writes fail while they would take the space that etcd needs. */
function withinRoom(files: StoredFiles, { whyNoRoom }: KeeperWorld): StoredFiles {
  let left = { bytes: 0, untilMs: 0 }
  const put: StoredFiles['put'] = async (path, content) => {
    if (content.length > left.bytes || performance.now() > left.untilMs) {
      const bytes = content.length + allowance.bytes
      const why = await whyNoRoom(bytes)
      if (why !== '') throw new ActionError(why)
      left = { bytes, untilMs: performance.now() + allowance.ms }
    }
    left.bytes -= content.length
    await files.put(path, content)
  }
  return { ...files, put }
}

class NoMemberServes extends ActionError {}

async function firstAnswering({ etcd, signal, readTime }: KeeperWorld, hosts: readonly string[]) {
  const { ms: askedMs } = await readTime()
  const stop = new AbortController()
  const own = AbortSignal.any([signal, stop.signal])
  const asked = hosts.map(async (host) => ({
    host,
    askedMs,
    ...(await etcd.endpoint(host).keyspace(own).now()),
    answeredMs: (await readTime()).ms,
  }))
  try {
    return await Promise.any(asked)
  } catch (error) {
    const [first]: unknown[] = error instanceof AggregateError ? error.errors : [error]
    throw new NoMemberServes(`No member can serve a linearizable read. ${messageOf(first)}`)
  } finally {
    stop.abort()
  }
}
