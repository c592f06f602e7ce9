import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Environment } from '../../activities/engine/action/environment.ts'
import type { MarkedChange } from '../../activities/engine/execute/run-lock.ts'
import type { Mark } from '../../activities/host/files/marks.ts'
import { own } from '../../dsl/util/json.ts'
import { listed } from '../../dsl/util/near.ts'
import { isoTime, uncapitalized } from '../../dsl/util/text.ts'
import type { LockHolder, LockMemo, MarksFound, MarksRequest } from '../../workflows/contract/lock.ts'
import { askHosts, type Asking, isLive, markLastsMs, type Sighting } from './cluster-marks.ts'
import { type OwnLocks, untilAnswered } from './holder.ts'

/**
 * A lock keeps out only the runs of the same Temporal server. So a run with the lock of a cluster also has a mark on its
 * hosts, which every worker renews beside the steps. docs/design.md has the reasons.
 */

/** The mark of one run on one cluster, as this worker last saw it. */
interface Kept {
  readonly cluster: string
  readonly memo: LockMemo
  /** Missing until this worker has put the mark. By the wall clock, which goes on while a laptop sleeps. */
  putMs?: number | undefined
  seen?: Sighting
  /** The keys of the expired marks of other Quorates. */
  expired: readonly string[]
  /** When the run gave it up. It is about to release its lock then, but may take it again through another worker. */
  removedMs?: number | undefined
  turn: Promise<unknown>
}

const renewEveryMs = markLastsMs / 6
const trustedMs = markLastsMs / 2
const isTrusted = (ms: number | undefined): boolean =>
  ms !== undefined && Math.abs(Date.now() - ms) < trustedMs

export class Marks {
  readonly #environment: Pick<Environment, 'inventory' | 'hosts'>
  readonly #locks: OwnLocks
  readonly #kept = new Map<string, Kept>()
  #listedMs: number | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(environment: Pick<Environment, 'inventory' | 'hosts'>, locks: OwnLocks) {
    this.#environment = environment
    this.#locks = locks
  }

  /** Renews the marks until `close`. While Temporal does not answer they expire, because no run can go on then. */
  keep(): this {
    const renew = (): void => void this.renew().catch(() => undefined)
    this.#timer = setInterval(renew, renewEveryMs).unref()
    renew()
    return this
  }

  async close(): Promise<void> {
    clearInterval(this.#timer)
  }

  /** Renews the marks of all runs that hold a lock, and removes those of runs that have lost theirs. */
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
      ...[...held].map((kept) => inTurn(kept, async () => isTrusted(kept.removedMs) || this.#claim(kept))),
      ...before.filter((kept) => !held.has(kept)).map((kept) => this.#forget(kept)),
    ])
  }

  /** The activity `quorate.marks`. */
  async serve(request: MarksRequest, signal: AbortSignal): Promise<MarksFound> {
    const { clusters } = request
    if (request.op === 'look') return this.#look(clusters)
    if (request.op === 'await') {
      while ((await this.#look(clusters)).holder)
        // Two runs that stepped back from each other must not come again at the same moment.
        await sleep(1000 + Math.random() * 3000, undefined, { signal })
      return {}
    }
    const all = clusters.map((cluster) => this.#keptFor(cluster, request.memo))
    const put = (kept: Kept) => inTurn(kept, () => this.#claim(kept))
    const holders = request.op === 'put' ? await Promise.all(all.map(put)) : []
    const holder = holders.find((one) => one !== undefined)
    if (request.op === 'remove' || holder) await Promise.all(all.map((kept) => this.#remove(kept)))
    return { ...(holder && { holder }) }
  }

  /** Says why a run must not make a change. It asks the hosts only if this worker cannot vouch for the run's mark. */
  async whyNotAlone(
    { cluster, key, harms, quorum }: MarkedChange,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const known = this.#kept.get(idOf(cluster, key))
    // A run that the last list lacked has just put its mark through another worker, and may have a member down.
    if (known === undefined && !harms && isTrusted(this.#listedMs)) return undefined
    const memo = known?.memo ?? (await untilAnswered(() => this.#locks.holder(cluster), signal))
    if (memo?.key !== key) return undefined
    const kept = this.#keptFor(cluster, memo)
    // A recovery goes on without the hosts that a person has confirmed to be off. Other systems may need no SSH.
    const { clusters } = await this.#environment.inventory()
    const needsSight = harms && quorum === 'kept' && own(clusters, cluster)?.kind === undefined
    const isDue = (): boolean =>
      !isTrusted(kept.putMs) ||
      (harms && kept.expired.length > 0) ||
      (needsSight && kept.seen?.isBlind === true)
    const claim = async () =>
      isDue() ? this.#claim(kept, { goesPast: harms, patient: needsSight }) : undefined
    const holder = isDue() ? await untilAnswered(() => inTurn(kept, claim), signal) : undefined
    const winner = kept.seen?.marks.find((mark) => mark.lost && mark.key === key)
    if (winner)
      return `while this run stood still, the run ${winner.run} (${winner.runbook}) of ${winner.by} on ${winner.machine} has changed ${cluster}, beginning at ${isoTime(winner.sinceMs)}. What this run knows is out of date. Abort it, and run etcd-inspect.`
    if (holder)
      return `the run ${holder.run} of ${holder.by} is changing ${cluster}. ${holder.elsewhere ?? ''} Retry when it has ended.`
    return needsSight && kept.seen?.isBlind
      ? `${uncapitalized(unknownText(cluster, kept.seen))} Bring them back, then retry.`
      : undefined
  }

  #keptFor(cluster: string, memo: LockMemo): Kept {
    const id = idOf(cluster, memo.key)
    const kept = this.#kept.get(id) ?? { cluster, memo, expired: [], turn: Promise.resolve() }
    this.#kept.set(id, kept)
    return kept
  }

  async #look(clusters: readonly string[]): Promise<MarksFound> {
    const found = await Promise.all(
      clusters.map(async (cluster): Promise<MarksFound> => {
        const seen = await askHosts(this.#environment, cluster, { mode: 'look', key: '' })
        const holder = holderAmong(cluster, await this.#foreign(seen, ''))
        return holder ? { holder } : seen.isBlind ? { unknown: unknownText(cluster, seen) } : {}
      }),
    )
    return found.find(({ holder }) => holder) ?? found.find(({ unknown }) => unknown) ?? {}
  }

  /**
   * Puts or renews a mark, unless another Quorate has one. A run that comes looks first, so that it does not disturb the
   * one that is there. It looks again after it has written, so that of two that come together at least one steps back.
   */
  async #claim(kept: Kept, { goesPast = false, patient = false } = {}): Promise<LockHolder | undefined> {
    const { cluster, memo } = kept
    const { key, run, runbook, by, sinceMs } = memo
    const beganMs = Date.now()
    const ask = async (asking: Omit<Asking, 'key'>) => {
      kept.seen = await askHosts(this.#environment, cluster, { ...asking, key, patient })
      const foreign = await this.#foreign(kept.seen, key)
      kept.expired = [...new Set(foreign.filter((mark) => !isLive(mark)).map((mark) => mark.key))]
      return holderAmong(cluster, foreign)
    }
    kept.removedMs = undefined
    const isNew = !isTrusted(kept.putMs)
    const there = isNew ? await ask({ mode: 'look' }) : undefined
    const isLost = (): boolean => kept.seen?.marks.some((mark) => mark.lost && mark.key === key) === true
    const holder =
      there ??
      (isLost()
        ? undefined
        : await ask({
            mode: 'put',
            run: { run, runbook, by, sinceMs, machine: hostname() },
            ...(goesPast && { past: kept.expired }),
            ...(isNew && kept.seen && { hosts: kept.seen.answered }),
          }))
    kept.putMs = holder || isLost() ? undefined : beganMs
    if (goesPast && !holder) kept.expired = []
    return holder
  }

  /** A run of the same server that was terminated leaves its mark for a while. The lock has decided on those. */
  async #foreign({ marks }: Sighting, key: string): Promise<readonly Mark[]> {
    const others = marks.filter((mark) => !mark.lost && mark.key !== key)
    const ours = new Set<string>()
    for (const mark of new Map(others.map((one) => [one.key, one])).values())
      if (await this.#locks.knows(mark)) ours.add(mark.key)
    return others.filter((mark) => !ours.has(mark.key))
  }

  /** Waits only for the hosts that have answered before. */
  #remove(kept: Kept): Promise<unknown> {
    return inTurn(kept, async () => {
      const { cluster, memo, seen, removedMs } = kept
      Object.assign(kept, { removedMs: Date.now(), putMs: undefined })
      if (removedMs !== undefined) return
      const remove = (hosts?: readonly string[]) =>
        askHosts(this.#environment, cluster, { mode: 'remove', key: memo.key, ...(hosts && { hosts }) })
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

function inTurn<Result>(kept: Kept, work: () => Promise<Result>): Promise<Result> {
  const result = kept.turn.then(work)
  kept.turn = result.catch(() => undefined)
  return result
}

function holderAmong(cluster: string, foreign: readonly Mark[]): LockHolder | undefined {
  const live = foreign.filter(isLive).toSorted((a, b) => a.ageMs - b.ageMs)
  const [newest] = live
  if (newest === undefined) return undefined
  const { run, key, runbook, by, sinceMs, machine, ageMs } = newest
  const hosts = live.filter((mark) => mark.key === key).map(({ host }) => host)
  const elsewhere = `That run belongs to another Quorate, with a worker on ${machine}, and has its mark on ${listed(hosts.toSorted(), 5)}. If that Quorate is dead, the mark expires in ${Math.ceil((markLastsMs - ageMs) / 1000)} s.`
  return { run, key, runbook, by, sinceMs, cluster, running: true, elsewhere }
}

const unknownText = (cluster: string, { silent }: Sighting): string =>
  `It is unknown whether another Quorate is changing ${cluster}, because most hosts of its members do not answer: ${listed(silent, 5)}.`
