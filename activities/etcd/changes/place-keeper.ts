import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { ActionError } from '../../common/failure.ts'
import { encryption } from '../backup/age.ts'
import { filesAt, type PlaceContext, type StoredFiles } from '../backup/files.ts'
import { type BackupPlace, findBackups } from '../backup/store.ts'
import type { EtcdCluster } from '../client/cluster.ts'
import { HistoryCompacted } from '../client/keyspace.ts'
import { chainAt, listChains, listPieces, mayContinue, revisionOf } from './chain.ts'
import { type ChainEnd, followMember, HistoryDiffers } from './follow.ts'
import { noMark } from './piece.ts'

export interface KeeperWorld {
  readonly cluster: Cluster
  readonly etcd: EtcdCluster
  /** Its signal ends the writing of files, some time after `signal` has ended the watch. */
  readonly context: PlaceContext
  readonly signal: AbortSignal
  /** Gets a sentence when changes are lost for the backup. */
  readonly onBreak: (why: string) => void
}

/** Keeps the chain of one place going. Each place has a watch of its own, so none waits for another. */
export class PlaceKeeper {
  readonly place: BackupPlace
  /** Undefined until the place was read. */
  end: ChainEnd | undefined
  /** The last failure, until more is stored. */
  trouble = ''
  #broken: string | undefined

  constructor(place: BackupPlace) {
    this.place = place
  }

  /** Goes on after every failure, until the signal aborts. */
  async keep(world: KeeperWorld): Promise<void> {
    const { signal } = world
    for (let failures = 0; !signal.aborted;) {
      const beganMs = Date.now()
      await this.#follow(world).catch((error: unknown) => {
        if (error instanceof HistoryCompacted || error instanceof HistoryDiffers) this.#broken = error.message
        else if (!signal.aborted) this.trouble = messageOf(error)
      })
      failures = Date.now() - beganMs > 5000 ? 0 : failures + 1
      await sleep(Math.min(100 * failures, 1000), undefined, { signal }).catch(() => undefined)
    }
  }

  async #follow(world: KeeperWorld): Promise<never> {
    const { cluster, context, signal } = world
    const files = filesAt(context, cluster.name, this.place.host)
    this.end ??= await this.#readEnd(world, files)
    const { host, revision, clusterId, askedMs } = await firstAnswering(world)
    const isSame = this.end?.chain.clusterId === clusterId
    if (isSame && revision < (this.end?.last ?? 0))
      this.#broken = `The cluster has gone back to the revision ${revision}.`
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
      onStored: (end) => {
        if (end.wholeMs > (this.end?.wholeMs ?? 0)) this.trouble = ''
        this.end = end
      },
      signal,
    })
  }

  /** The list begins at the newest snapshot if it can, because a chain has a piece for each second. */
  async #readEnd({ cluster, context }: KeeperWorld, files: StoredFiles): Promise<ChainEnd | undefined> {
    const chain = (await listChains(files, this.place, cluster.name)).at(-1)
    if (chain === undefined) return undefined
    const { backups } = await findBackups(context, cluster.name, [this.place])
    const newest = backups.find(({ manifest }) => mayContinue(chain, manifest))?.manifest
    const late = newest ? await listPieces(files, chain.directory, revisionOf(newest)) : []
    const pieces = late.length > 0 ? late : await listPieces(files, chain.directory, 0)
    const last = pieces.toSorted((a, b) => a.last - b.last || a.wholeMs - b.wholeMs).at(-1)
    return last && { chain, last: last.last, wholeMs: last.wholeMs, mark: last.mark }
  }
}

async function firstAnswering({ cluster, etcd, signal }: KeeperWorld) {
  const askedMs = Date.now()
  const stop = new AbortController()
  const own = AbortSignal.any([signal, stop.signal])
  const asked = Object.values(cluster.members).map(async (host) => ({
    host,
    askedMs,
    ...(await etcd.endpoint(host).keyspace(own).now()),
  }))
  try {
    return await Promise.any(asked)
  } catch (error) {
    const [first]: unknown[] = error instanceof AggregateError ? error.errors : [error]
    throw new ActionError(`No member serves a read through the quorum. ${messageOf(first)}`)
  } finally {
    stop.abort()
  }
}
