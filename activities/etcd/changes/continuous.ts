import { setTimeout as sleep } from 'node:timers/promises'
import type { ContinuousBackup } from '../../../dsl/inventory/backup-settings.ts'
import type { Cluster, Inventory } from '../../../dsl/inventory/inventory.ts'
import { own } from '../../../dsl/util/json.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { bucketsOf } from '../backup/bucket.ts'
import type { PlaceContext } from '../backup/files.ts'
import type { BackupManifest } from '../backup/manifest.ts'
import { backupPlaces, findBackups } from '../backup/store.ts'
import type { EtcdEnvironment } from '../client/environment.ts'
import { chainPlaces, mayContinue } from './chain.ts'
import { PlaceKeeper } from './place-keeper.ts'
import { Upkeep } from './upkeep.ts'

/** How far each place is, by its host. A place is missing while no snapshot is known that its changes continue. */
export type WholeTimes = Readonly<Record<string, number>>

export interface ContinuousPorts {
  readonly environment: Pick<EtcdEnvironment, 'inventory' | 'hosts' | 'etcd'>
  readonly signal: AbortSignal
  /** Called every second. */
  onProgress(whole: WholeTimes): void
  /** Called while a problem lasts, with a key that tells it from the cluster's others. */
  raise(problem: string, text: string): void
  /** True while a run holds the cluster's lock. */
  isLocked(): Promise<boolean>
  /** Called while it does not exist. */
  resolve(problem: string, text: string): void
  /** False while another worker may have the cluster. Changes are stored then, and nothing else is done. */
  isAlone(): boolean
  /** Starts a run of etcd-backup. Returns false if another run is at work on the cluster. */
  takeSnapshot(reason: string): Promise<boolean>
}

const lookEveryMs = 5000
const upkeepEveryMs = 60_000
/** People are told of a place that is so far behind. */
const behindMs = 60_000

/** Runs the continuous backup of a cluster. Returns when the inventory has none, or when the signal aborts. */
export async function backUpContinuously(name: string, ports: ContinuousPorts): Promise<void> {
  const backup = new Backup(ports)
  const timer = setInterval(() => ports.onProgress(backup.wholeTimes()), 1000)
  try {
    let inventory: Inventory | undefined = await ports.environment.inventory()
    while (inventory !== undefined && !ports.signal.aborted) {
      const cluster = own(inventory.clusters, name)
      if (cluster?.backup?.continuous === undefined) return
      inventory = await backup.runUntilChanged(inventory, cluster, cluster.backup.continuous)
    }
  } finally {
    clearInterval(timer)
  }
}

class Backup {
  readonly #ports: ContinuousPorts
  readonly #startMs = Date.now()
  #keepers = new Map<string, PlaceKeeper>()
  readonly #upkeeps = new WeakMap<PlaceKeeper, Upkeep>()
  #snapshots: readonly BackupManifest[] = []
  #asked = { times: 0, nextMs: 0 }
  #locked = { atMs: 0, is: false }

  constructor(ports: ContinuousPorts) {
    this.#ports = ports
  }

  wholeTimes(): WholeTimes {
    const times = [...this.#keepers.values()].flatMap((keeper) =>
      keeper.end && this.#baseOf(keeper) ? [[keeper.place.host, keeper.end.wholeMs] as const] : [],
    )
    return Object.fromEntries(times)
  }

  /** Returns the next inventory in which the cluster or a host differs. While there is no valid one, the last counts. */
  async runUntilChanged(inventory: Inventory, cluster: Cluster, settings: ContinuousBackup) {
    const { environment, signal: outer } = this.#ports
    const [stop, stopWriting] = [new AbortController(), new AbortController()]
    const signal = AbortSignal.any([outer, stop.signal])
    const context: PlaceContext = {
      signal: stopWriting.signal,
      host: (host) => environment.hosts(inventory).host(host, { signal: stopWriting.signal }),
      bucket: bucketsOf(inventory, () => undefined),
    }
    const places = chainPlaces(cluster).filter(({ readOnly }) => !readOnly)
    const keyed = places.map((place) => [JSON.stringify(place), place] as const)
    this.#keepers = new Map(
      keyed.map(([key, place]) => [key, this.#keepers.get(key) ?? new PlaceKeeper(place)]),
    )
    const etcd = environment.etcd.cluster(cluster)
    const { storeEveryMs } = settings
    const works = [
      ...[...this.#keepers.values()].flatMap((keeper) => {
        const where = `of ${cluster.name} in ${keeper.place.host}`
        const onBreak = (why: string) =>
          this.#ports.raise(
            `gap/${keeper.place.host}`,
            `The continuous backup of ${cluster.name} has a gap. ${why} A new snapshot follows.`,
          )
        const upkeep = this.#upkeeps.get(keeper) ?? new Upkeep()
        this.#upkeeps.set(keeper, upkeep)
        const chore = {
          problem: `upkeep/${keeper.place.host}`,
          what: `Merging and pruning the changes ${where}`,
          everyMs: upkeepEveryMs,
        }
        return [
          keeper.keep({ cluster, etcd, context, signal, storeEveryMs, onBreak }),
          this.#repeat(signal, chore, async () => {
            if (!keeper.end || keeper.trouble !== '') return false
            await upkeep.run(context, cluster, keeper.place, keeper.end.chain, settings)
            return true
          }),
        ]
      }),
      this.#repeat(
        signal,
        { problem: 'snapshot', what: `Starting a snapshot of ${cluster.name}`, everyMs: lookEveryMs },
        () => this.#keepSnapshots(context, cluster, settings).then(() => true),
      ),
    ]
    const settingsIn = ({ clusters, hosts }: Inventory) =>
      JSON.stringify([own(clusters, cluster.name), hosts])
    try {
      for (let last = inventory; await sleep(1000, true, { signal }).catch(() => false);) {
        const next = await environment.inventory().catch(() => last)
        if (next !== last && settingsIn(next) !== settingsIn(inventory)) return next
        last = next
        await this.#tellOfLag(cluster.name)
      }
      return undefined
    } finally {
      stop.abort()
      const timer = setTimeout(() => stopWriting.abort(), 1500)
      await Promise.all(works)
      clearTimeout(timer)
    }
  }

  /** The newest snapshot that the changes of a place continue. */
  #baseOf({ end }: PlaceKeeper): BackupManifest | undefined {
    return end && this.#snapshots.find((snapshot) => mayContinue(end.chain, snapshot))
  }

  /** A cluster that does not answer gets no run, which would only take the lock from its recovery. */
  async #keepSnapshots(
    context: PlaceContext,
    cluster: Cluster,
    { snapshotEveryMs, storeEveryMs }: ContinuousBackup,
  ) {
    const isDue = (keeper: PlaceKeeper): boolean => {
      const takenMs = Date.parse(this.#baseOf(keeper)?.takenAt ?? '')
      return (
        Date.now() - (keeper.end?.wholeMs ?? 0) < lookEveryMs + storeEveryMs &&
        !(Date.now() - takenMs < snapshotEveryMs)
      )
    }
    const due = () => [...this.#keepers.values()].filter(isDue)
    if (due().length === 0) return
    await this.#readSnapshots(context, cluster)
    const [keeper] = due()
    if (keeper === undefined) this.#asked = { times: 0, nextMs: 0 }
    if (keeper === undefined || Date.now() < this.#asked.nextMs) return
    const reason = `the continuous backup ${this.#baseOf(keeper) ? 'is due for' : 'needs'} a snapshot`
    if (!(await this.#ports.takeSnapshot(reason))) return
    const { times } = this.#asked
    this.#asked = { times: times + 1, nextMs: Date.now() + Math.min(60_000 * 2 ** times, 3_600_000) }
  }

  async #readSnapshots(context: PlaceContext, cluster: Cluster): Promise<void> {
    const { backups } = await findBackups(context, cluster.name, backupPlaces(cluster, context))
    this.#snapshots = backups.filter(({ present }) => present).map(({ manifest }) => manifest)
  }

  async #tellOfLag(name: string): Promise<void> {
    for (const keeper of this.#keepers.values()) {
      const { place, end, trouble } = keeper
      const what = `The continuous backup of ${name} to ${place.host}`
      const since = end ? `is whole only up to ${new Date(end.wholeMs).toISOString()}` : 'has not begun'
      const isBehind = Date.now() - (end?.wholeMs ?? 0) > behindMs
      if (!isBehind) this.#ports.resolve(`behind/${place.host}`, `${what} works again.`)
      else if (Date.now() - this.#startMs > behindMs && !(keeper.isClusterDown && (await this.#isAtWork())))
        this.#ports.raise(`behind/${place.host}`, `${what} ${since}. ${trouble}`.trim())
      if (this.#baseOf(keeper))
        this.#ports.resolve(`gap/${place.host}`, `${what} has a snapshot from after its gap.`)
    }
  }

  /** A run that has stopped the cluster, or recovers it, tells people itself. */
  async #isAtWork(): Promise<boolean> {
    if (Date.now() - this.#locked.atMs > (this.#locked.is ? lookEveryMs : behindMs))
      this.#locked = { atMs: Date.now(), is: await this.#ports.isLocked().catch(() => false) }
    return this.#locked.is
  }

  /** Does work that only one worker may do. `work` returns false if it had to wait. The second failure in a row is told. */
  async #repeat(
    signal: AbortSignal,
    { problem, what, everyMs }: Chore,
    work: () => Promise<boolean>,
  ): Promise<void> {
    for (let [pauseMs, failures] = [1500, 0]; await sleep(pauseMs, true, { signal }).catch(() => false);)
      try {
        pauseMs = everyMs
        if (!this.#ports.isAlone() || !(await work())) pauseMs = lookEveryMs
        else {
          failures = 0
          this.#ports.resolve(problem, `${what} works again.`)
        }
      } catch (error) {
        if (signal.aborted) return
        if (++failures > 1) this.#ports.raise(problem, `${what} fails: ${messageOf(error)}`)
        pauseMs = Math.min(everyMs * failures, 3_600_000)
      }
  }
}

interface Chore {
  readonly problem: string
  readonly what: string
  readonly everyMs: number
}
