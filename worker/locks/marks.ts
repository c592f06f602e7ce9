import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { turns } from '../../activities/common/turns.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import type { MarkedChange } from '../../activities/engine/execute/run-lock.ts'
import type { Mark } from '../../activities/host/files/marks.ts'
import { listed } from '../../dsl/util/near.ts'
import { isoTime, uncapitalized } from '../../dsl/util/text.ts'
import type { LockHolder, LockMemo, MarksFound, MarksRequest } from '../../workflows/contract/lock.ts'
import {
  queryHostLeases,
  type Asking,
  isLive,
  leaseTtlMs,
  type LeaseObservation,
  needsSight,
  unknownText,
} from './cluster-marks.ts'
import { brevityOf, type OwnLocks, retryUntilResponse } from './holder.ts'

/**
 * A lock only excludes runs on the same Temporal server. A run that locks a cluster therefore also holds a lock lease
 * ("mark") on the cluster's hosts. Every worker renews these leases in the background. See docs/explanation/design.md
 * for the rationale.
 */

/** The lease of one run on one cluster, as last seen by this worker. */
interface Kept {
  readonly cluster: string
  readonly memo: LockMemo
  /** Unset until this worker has written the lease. Uses wall-clock time, which advances while a laptop sleeps. */
  putMs?: number | undefined
  seen?: LeaseObservation
  /** The keys of expired leases from other Quorate installations. */
  expired: readonly string[]
  /**
   * When the run released the lease. The run is about to release its lock too, but may reacquire the lease through
   * another worker.
   */
  removedMs?: number | undefined
  readonly inTurn: ReturnType<typeof turns>
}

const renewEveryMs = leaseTtlMs / 6
/** A host that has been reinstalled gets the installation's mark again after this time. */
const markEveryMs = 3_600_000
const trustedMs = leaseTtlMs / 2
const isTrusted = (ms: number | undefined): boolean =>
  ms !== undefined && Math.abs(Date.now() - ms) < trustedMs

export class LockLeases {
  readonly #environment: Pick<Environment, 'inventory' | 'hosts'>
  readonly #locks: OwnLocks
  readonly #kept = new Map<string, Kept>()
  readonly #installation: string | undefined
  /** By cluster and host: when this worker last wrote its installation's mark. */
  readonly #markedMs = new Map<string, number>()
  #listedMs: number | undefined
  #timer: NodeJS.Timeout | undefined

  /** `installation` is the `installationKey` of a permanent worker. */
  constructor(environment: Pick<Environment, 'inventory' | 'hosts'>, locks: OwnLocks, installation?: string) {
    this.#installation = installation
    this.#environment = environment
    this.#locks = locks
  }

  /** Renews the leases until `close`. If Temporal is unreachable they expire, since no run can make progress then. */
  keep(): this {
    const renew = (): void => void this.renew().catch(() => undefined)
    this.#timer = setInterval(renew, renewEveryMs).unref()
    renew()
    return this
  }

  async close(): Promise<void> {
    clearInterval(this.#timer)
  }

  /** Renews the leases of all runs that hold a lock, and removes the leases of runs that no longer do. */
  async renew(): Promise<void> {
    const beganMs = Date.now()
    const before = [...this.#kept.values()]
    const clusters = new Set([...(await this.#locks.clusters()), ...before.map(({ cluster }) => cluster)])
    const held = new Set<Kept>()
    for (const cluster of clusters) {
      const memo = await this.#locks.holder(cluster)
      if (memo !== undefined) held.add(this.#keptFor(cluster, memo))
    }
    this.#listedMs = beganMs
    await Promise.allSettled([
      ...[...held].map((kept) => kept.inTurn(async () => isTrusted(kept.removedMs) || this.#claim(kept))),
      ...before.filter((kept) => !held.has(kept)).map((kept) => this.#forget(kept)),
    ])
  }

  /** Implements the `quorate.marks` activity. */
  async serve(request: MarksRequest, signal: AbortSignal): Promise<MarksFound> {
    const { clusters } = request
    if (request.op === 'look') return this.#look(clusters)
    if (request.op === 'await') {
      while ((await this.#look(clusters)).holder)
        // Add jitter, so that two runs that backed off from each other do not retry at the same moment.
        await sleep(1000 + Math.random() * 3000, undefined, { signal })
      return {}
    }
    const all = clusters.map((cluster) => this.#keptFor(cluster, request.memo))
    const put = (kept: Kept) => kept.inTurn(() => this.#claim(kept))
    const holders = request.op === 'put' ? await Promise.all(all.map(put)) : []
    const holder = holders.find((one) => one !== undefined)
    if (request.op === 'remove' || holder) await Promise.all(all.map((kept) => this.#remove(kept)))
    return { ...(holder && { holder }) }
  }

  /** Returns the reason a run must not make a change, if any. Queries the hosts only if the lease needs confirming. */
  async whyNotAlone(
    { cluster, key, harms, quorum }: MarkedChange,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const known = this.#kept.get(idOf(cluster, key))
    // A run missing from the last listing has just written its lease through another worker, and may have a member
    // down.
    if (known === undefined && !harms && isTrusted(this.#listedMs)) return undefined
    const memo = known?.memo ?? (await retryUntilResponse(() => this.#locks.holder(cluster), signal))
    if (memo?.key !== key) return undefined
    const kept = this.#keptFor(cluster, memo)
    const mustSee = needsSight(await this.#environment.inventory(), { cluster, harms, quorum })
    const isDue = (): boolean =>
      !isTrusted(kept.putMs) || (harms && kept.expired.length > 0) || (mustSee && kept.seen?.isBlind === true)
    const claim = async () => (isDue() ? this.#claim(kept, { goesPast: harms, patient: mustSee }) : undefined)
    const holder = isDue() ? await retryUntilResponse(() => kept.inTurn(claim), signal) : undefined
    const winner = takeoverOf(kept)
    if (winner)
      return `while this run was stalled, run ${winner.run} (${winner.runbook}), started by ${winner.by} on ${winner.machine}, changed ${cluster} from ${isoTime(winner.sinceMs)} onward. This run's view of the cluster is out of date. Abort it and inspect the cluster.`
    if (holder)
      return `run ${holder.run}, started by ${holder.by}, is changing ${cluster}. ${holder.elsewhere ?? ''} Retry when that run has finished.`
    return mustSee && kept.seen?.isBlind
      ? `${uncapitalized(unknownText(cluster, kept.seen))} Bring them back online, then retry.`
      : undefined
  }

  #keptFor(cluster: string, memo: LockMemo): Kept {
    const id = idOf(cluster, memo.key)
    const kept = this.#kept.get(id) ?? { cluster, memo, expired: [], inTurn: turns() }
    this.#kept.set(id, kept)
    return kept
  }

  async #look(clusters: readonly string[]): Promise<MarksFound> {
    const found = await Promise.all(
      clusters.map(async (cluster): Promise<MarksFound> => {
        const seen = await queryHostLeases(this.#environment, cluster, { mode: 'look', key: '' })
        const holder = holderAmong(cluster, await this.#foreign(seen, ''))
        return holder ? { holder } : seen.isBlind ? { unknown: unknownText(cluster, seen) } : {}
      }),
    )
    return found.find(({ holder }) => holder) ?? found.find(({ unknown }) => unknown) ?? {}
  }

  /**
   * Writes or renews a lease, unless another installation holds one. A new run checks before writing, so that it does
   * not disturb the current holder. It checks again afterwards, so that if two runs race, at least one backs off.
   */
  async #claim(kept: Kept, { goesPast = false, patient = false } = {}): Promise<LockHolder | undefined> {
    const { cluster, memo } = kept
    const { key, run, runbook, by, sinceMs } = memo
    const beganMs = Date.now()
    const ask = async (asking: Omit<Asking, 'key'>) => {
      kept.seen = await queryHostLeases(this.#environment, cluster, { ...asking, key, patient })
      const foreign = await this.#foreign(kept.seen, key)
      kept.expired = [...new Set(foreign.filter((mark) => !isLive(mark)).map((mark) => mark.key))]
      return holderAmong(cluster, foreign)
    }
    kept.removedMs = undefined
    const isNew = !isTrusted(kept.putMs)
    const there = isNew ? await ask({ mode: 'look' }) : undefined
    const holder =
      there ??
      (takeoverOf(kept)
        ? undefined
        : await ask({
            mode: 'put',
            run: { run, runbook, by, sinceMs, machine: hostname() },
            ...(goesPast && { past: kept.expired }),
            ...(isNew && kept.seen && { hosts: kept.seen.answered }),
          }))
    kept.putMs = holder || takeoverOf(kept) ? undefined : beganMs
    if (goesPast && !holder) kept.expired = []
    if (isNew && kept.putMs !== undefined) await this.#markInstallation(kept)
    return holder
  }

  /** Leaves a lasting mark on the hosts, so that a command without settings does not run locally by mistake. */
  async #markInstallation({ cluster, memo: { run, runbook, by, sinceMs }, seen }: Kept): Promise<void> {
    const key = this.#installation
    const isDue = (host: string) => Date.now() - (this.#markedMs.get(idOf(cluster, host)) ?? 0) > markEveryMs
    const hosts = seen?.answered.filter(isDue) ?? []
    if (key === undefined || hosts.length === 0) return
    const { marks } = await queryHostLeases(this.#environment, cluster, {
      directory: 'installations',
      mode: 'put',
      key,
      hosts,
      run: { run, runbook, by, sinceMs, machine: hostname() },
    })
    for (const mark of marks) if (mark.key === key) this.#markedMs.set(idOf(cluster, mark.host), Date.now())
  }

  /**
   * Returns the leases of other installations. Runs on this server are ignored, because the lock already excludes them
   * and a terminated run leaves its lease behind for a while.
   */
  async #foreign({ marks }: LeaseObservation, key: string): Promise<readonly Mark[]> {
    const others = marks.filter((mark) => !mark.lost && mark.key !== key)
    const ours = new Set<string>()
    for (const mark of new Map(others.map((one) => [one.key, one])).values())
      if (await this.#locks.knows(mark)) ours.add(mark.key)
    return others.filter((mark) => !ours.has(mark.key))
  }

  /** Removes a lease, waiting only for the hosts that responded earlier. */
  #remove(kept: Kept): Promise<unknown> {
    return kept.inTurn(async () => {
      const { cluster, memo, seen, removedMs } = kept
      Object.assign(kept, { removedMs: Date.now(), putMs: undefined })
      if (removedMs !== undefined) return
      const remove = (hosts?: readonly string[]) =>
        queryHostLeases(this.#environment, cluster, {
          mode: 'remove',
          key: memo.key,
          ...(hosts && { hosts }),
        })
      await remove(seen?.answered)
      if (seen !== undefined && seen.silent.length > 0) remove(seen.silent).catch(() => undefined)
    })
  }

  async #forget(kept: Kept): Promise<void> {
    await this.#remove(kept)
    if (kept.removedMs !== undefined) this.#kept.delete(idOf(kept.cluster, kept.memo.key))
  }
}

const idOf = (cluster: string, key: string): string => `${cluster}/${key}`

/** Returns this run's lease if a host reports it as lost. It then describes the run that took over. */
const takeoverOf = ({ seen, memo }: Kept): Mark | undefined =>
  seen?.marks.find((mark) => mark.lost && mark.key === memo.key)

function holderAmong(cluster: string, foreign: readonly Mark[]): LockHolder | undefined {
  const live = foreign.filter(isLive).toSorted((a, b) => a.ageMs - b.ageMs)
  const [newest] = live
  if (newest === undefined) return undefined
  const { run, key, runbook, by, sinceMs, machine, ageMs } = newest
  const hosts = live.filter((mark) => mark.key === key).map(({ host }) => host)
  const elsewhere = `That run belongs to another Quorate installation (worker on ${machine}) and holds a lock lease on ${listed(hosts.toSorted(), 5)}. If that installation is down, the lease expires in ${Math.ceil((leaseTtlMs - ageMs) / 1000)} s.`
  return { run, key, runbook, by, sinceMs, cluster, running: true, elsewhere, ...brevityOf(newest) }
}
