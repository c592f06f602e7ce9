import { setTimeout as sleep } from 'node:timers/promises'
import type { ContinuousBackup } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster, Inventory } from '../../../../dsl/inventory/inventory.ts'
import { own } from '../../../../dsl/util/json.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import { bucketsOf } from '../snapshots/bucket.ts'
import type { DestinationContext } from '../snapshots/files.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'
import { findBackups, knownDefect } from '../snapshots/store.ts'
import { type BackupLocation, backupLocations } from '../snapshots/destinations.ts'
import { chainDestinations, mayContinue } from './chain.ts'
import { DestinationKeeper } from './place-keeper.ts'
import type { CompleteUntilTimes, ContinuousPorts } from '../../../engine/action/background.ts'
import { agingMs, ClusterClock } from '../snapshots/clock.ts'
import { believed } from './time-order.ts'

const lookEveryMs = 5000
const upkeepEveryMs = 60_000
/** Operators are notified when a destination lags by more than this. */
const behindMs = 60_000

/** Looks after the stored backups at intervals. `look` returns false to be called again soon. */
export interface BackupWatcher {
  readonly everyMs: number
  look(inventory: Inventory, cluster: Cluster, signal: AbortSignal): Promise<boolean>
  /** Returns why a host has no room for more changes, or "". */
  whyNoRoom(
    inventory: Inventory,
    cluster: Cluster,
    place: BackupLocation,
    bytes: number,
    signal: AbortSignal,
  ): Promise<string>
}

/** Runs a cluster's continuous backup, if it has one, until it leaves the inventory or the signal aborts. */
export async function backUpContinuously(
  name: string,
  ports: ContinuousPorts,
  watcher: BackupWatcher,
): Promise<void> {
  const backup = new Backup(ports, watcher)
  const timer = setInterval(() => ports.onProgress(backup.wholeTimes()), 1000)
  try {
    let inventory: Inventory | undefined = await ports.environment.inventory()
    while (inventory !== undefined && !ports.signal.aborted) {
      const cluster = own(inventory.clusters, name)
      if (cluster === undefined || cluster.kind !== undefined) return
      inventory = await backup.runUntilChanged(inventory, cluster)
    }
  } finally {
    clearInterval(timer)
  }
}

class Backup {
  readonly #ports: ContinuousPorts
  readonly #watcher: BackupWatcher
  readonly #clock = new ClusterClock()
  #startMs = 0
  #keepers = new Map<string, DestinationKeeper>()
  #snapshots: readonly BackupManifest[] = []
  #asked = { times: 0, nextMs: 0 }
  #locked = { atMs: -Infinity, is: false }

  constructor(ports: ContinuousPorts, watcher: BackupWatcher) {
    this.#watcher = watcher
    this.#ports = ports
  }

  wholeTimes(): CompleteUntilTimes {
    const times = [...this.#keepers.values()].flatMap((keeper) =>
      keeper.end && this.#baseOf(keeper) ? [[keeper.place.host, keeper.end.wholeMs] as const] : [],
    )
    return Object.fromEntries(times)
  }

  /**
   * Runs until the cluster or a host changes in the inventory, then returns the new inventory. While the inventory is
   * invalid, the last valid one applies.
   */
  async runUntilChanged(inventory: Inventory, cluster: Cluster) {
    const settings = cluster.backup?.continuous
    this.#startMs = performance.now()
    const { environment, signal: outer } = this.#ports
    const [stop, stopWriting] = [new AbortController(), new AbortController()]
    const signal = AbortSignal.any([outer, stop.signal])
    const etcd = environment.etcd.cluster(cluster)
    const context = {
      inventory,
      cluster: () => etcd,
      signal: stopWriting.signal,
      host: (host: string) => environment.hosts(inventory).host(host, { signal: stopWriting.signal }),
      bucket: bucketsOf(inventory, () => undefined),
    }
    const places = chainDestinations(cluster).filter(({ readOnly }) => settings && !readOnly)
    const keyed = places.map((place) => [JSON.stringify(place), place] as const)
    this.#keepers = new Map(
      keyed.map(([key, place]) => [key, this.#keepers.get(key) ?? new DestinationKeeper(place)]),
    )
    const readTime = () => this.#clock.check(context, cluster).then(() => this.#clock.now())
    const works = [...this.#keepers.values()].flatMap((keeper) => {
      if (!settings) return []
      const [{ place }, { storeEveryMs }] = [keeper, settings]
      const whyNoRoom = (bytes: number) =>
        this.#watcher.whyNoRoom(inventory, cluster, place, bytes, stopWriting.signal)
      const onBreak = (why: string) =>
        this.#ports.raise(
          `gap/${place.host}`,
          `The continuous backup of ${cluster.name} has a gap. ${why} A new snapshot will be taken.`,
        )
      const what = `Merging and pruning the changes of ${cluster.name} in ${place.host}`
      return [
        keeper.keep({ cluster, etcd, context, signal, storeEveryMs, readTime, whyNoRoom, onBreak }),
        this.#repeat(signal, { problem: `upkeep/${place.host}`, what, everyMs: upkeepEveryMs }, async () => {
          if (!keeper.end || keeper.trouble !== '') return false
          await keeper.upkeep.run(
            context,
            cluster,
            place,
            keeper.end.chain,
            settings,
            agingMs(this.#clock.now()),
          )
          return true
        }),
      ]
    })
    if (settings) {
      const chore = {
        problem: 'snapshot',
        what: `Starting a snapshot of ${cluster.name}`,
        everyMs: lookEveryMs,
      }
      works.push(
        this.#repeat(signal, chore, () => this.#keepSnapshots(context, cluster, settings).then(() => true)),
      )
    } else
      for (const problem of this.#ports
        .openProblems()
        .filter((key) => /^(gap|upkeep|behind|snapshot)\b/.test(key)))
        this.#ports.resolve(problem, `${cluster.name} no longer has a continuous backup.`)
    const { everyMs } = this.#watcher
    // The first check is delayed at random, which spreads the clusters over the interval.
    const watch = {
      problem: 'watch',
      what: `Checking the backups of ${cluster.name}`,
      everyMs,
      firstMs: (everyMs / 6) * (1 + 2 * Math.random()),
    }
    works.push(this.#repeat(signal, watch, () => this.#watcher.look(inventory, cluster, signal)))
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

  /** Returns the newest snapshot that a destination's changes build on. */
  #baseOf({ end }: DestinationKeeper): BackupManifest | undefined {
    return end && this.#snapshots.find((snapshot) => mayContinue(end.chain, snapshot))
  }

  /**
   * Starts a snapshot run when a snapshot is due. Skips an unresponsive cluster, because the run would achieve nothing
   * and would hold the lock that a recovery needs.
   */
  async #keepSnapshots(
    context: DestinationContext,
    cluster: Cluster,
    { snapshotEveryMs, storeEveryMs }: ContinuousBackup,
  ) {
    const { ms: nowMs } = this.#clock.now()
    const isDue = (keeper: DestinationKeeper): boolean => {
      // The snapshots go to the hosts instead.
      if (keeper.isWithheld)
        return !(Date.now() - Date.parse(this.#snapshots[0]?.takenAt ?? '') < snapshotEveryMs)
      const takenMs = Date.parse(this.#baseOf(keeper)?.takenAt ?? '')
      return (
        Math.abs(nowMs - (keeper.end?.wholeMs ?? 0)) < lookEveryMs + storeEveryMs &&
        !(nowMs - believed(takenMs, this.#clock.now().ms) < snapshotEveryMs)
      )
    }
    const due = () => [...this.#keepers.values()].filter(isDue)
    if (due().length === 0) return
    const { backups } = await findBackups(context, cluster.name, backupLocations(cluster, context))
    this.#snapshots = backups.filter((one) => knownDefect(one) === '').map(({ manifest }) => manifest)
    const [keeper] = due()
    if (keeper === undefined) this.#asked = { times: 0, nextMs: 0 }
    if (keeper === undefined || performance.now() < this.#asked.nextMs) return
    const reason = `the continuous backup ${this.#baseOf(keeper) ? 'is due for' : 'needs'} a snapshot`
    if (!(await this.#ports.takeSnapshot(reason))) return
    const { times } = this.#asked
    this.#asked = { times: times + 1, nextMs: performance.now() + Math.min(60_000 * 2 ** times, 3_600_000) }
  }

  async #tellOfLag(name: string): Promise<void> {
    for (const keeper of this.#keepers.values()) {
      const { place, end, trouble } = keeper
      const what = `The continuous backup of ${name} to ${place.host}`
      const since = end ? `is only complete up to ${new Date(end.wholeMs).toISOString()}` : 'has not started'
      const isBehind = this.#clock.now().ms - (end?.wholeMs ?? 0) > behindMs
      if (!isBehind) this.#ports.resolve(`behind/${place.host}`, `${what} is working again.`)
      else if (
        performance.now() - this.#startMs > behindMs &&
        !(keeper.isClusterDown && (await this.#isAtWork()))
      )
        this.#ports.raise(`behind/${place.host}`, `${what} ${since}. ${trouble}`.trim())
      if (this.#baseOf(keeper))
        this.#ports.resolve(`gap/${place.host}`, `${what} now has a snapshot taken after the gap.`)
    }
  }

  /**
   * Checks whether a run holds the cluster's lock. This avoids duplicate notifications, because a run that has stopped
   * the cluster or is recovering it sends its own.
   */
  async #isAtWork(): Promise<boolean> {
    if (performance.now() - this.#locked.atMs > (this.#locked.is ? lookEveryMs : behindMs))
      this.#locked = { atMs: performance.now(), is: await this.#ports.isLocked().catch(() => false) }
    return this.#locked.is
  }

  /**
   * Repeats work that must run on only one worker. `work` returns false if it had to wait. Raises a problem after two
   * or more consecutive failures.
   */
  async #repeat(
    signal: AbortSignal,
    { problem, what, everyMs, firstMs = 1500 }: Chore,
    work: () => Promise<boolean>,
  ): Promise<void> {
    for (let [pauseMs, failures] = [firstMs, 0]; await sleep(pauseMs, true, { signal }).catch(() => false);)
      try {
        pauseMs = everyMs
        if (!this.#ports.isAlone() || !(await work())) pauseMs = lookEveryMs
        else {
          failures = 0
          this.#ports.resolve(problem, `${what} is working again.`)
        }
      } catch (error) {
        if (signal.aborted) return
        if (++failures > 1) this.#ports.raise(problem, `${what} keeps failing: ${messageOf(error)}`)
        pauseMs = Math.min(everyMs * failures, 3_600_000)
      }
  }
}

interface Chore {
  readonly problem: string
  readonly what: string
  readonly firstMs?: number
  readonly everyMs: number
}
