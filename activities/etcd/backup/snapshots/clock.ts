import { clientUrl } from '../../../../dsl/etcd/layout.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../../common/failure.ts'
import { unlessAborted } from '../../../common/unless-aborted.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { lacksLogin } from '../../access/client/pool.ts'

/** A time for labelling backups. The members' clocks are the reference that all workers share. */
export interface ClusterTime {
  readonly ms: number
  /** The time by this machine's clock, if that contradicts `ms` and either could be right. */
  readonly ownMs?: number
}

/** The bounds of a member's time, as offsets from this process's monotonic clock. */
export interface ClockReading {
  readonly leastMs: number
  readonly mostMs: number
}

export interface ClockSetting {
  readonly offsetMs: number
  readonly isDoubted: boolean
}

/** Members report whole seconds, so a difference of up to two seconds can go unnoticed. */
const slackMs = 1000

const agrees = (offsetMs: number, { leastMs, mostMs }: ClockReading): boolean =>
  leastMs - slackMs <= offsetMs && offsetMs <= mostMs + slackMs

/**
 * Chooses the clock to go by: this machine's if half of the members agree with it, or else the former setting if it has
 * merely jumped away from that, or else the members' median.
 */
export function chooseClock(
  ownMs: number,
  members: readonly ClockReading[],
  former?: ClockSetting,
): ClockSetting {
  const own = { offsetMs: ownMs, isDoubted: false }
  if (members.length === 0)
    return former && Math.abs(ownMs - former.offsetMs) > slackMs ? { ...former, isDoubted: true } : own
  const isShared = (offsetMs: number) =>
    2 * members.filter((one) => agrees(offsetMs, one)).length >= members.length
  if (isShared(ownMs)) return own
  if (former && isShared(former.offsetMs)) return former
  const middles = members.map(({ leastMs, mostMs }) => (leastMs + mostMs) / 2).toSorted((a, b) => a - b)
  return { offsetMs: middles[middles.length >> 1] ?? ownMs, isDoubted: true }
}

export const clocksDiffer = ({ name }: Pick<Cluster, 'name'>, { ms, ownMs }: Required<ClusterTime>): string =>
  `This machine's clock shows ${new Date(ownMs).toISOString()}, but the members of ${name} have ${new Date(ms).toISOString()}. Synchronize the clocks. Until then, restore by revision.`

type ClockContext = Pick<ActionContext, 'cluster' | 'host' | 'signal'>

const [compareEveryMs, patienceMs] = [20_000, 2000]

const ownOffsetMs = (): number => Date.now() - performance.now()

/** A clock that does not jump with this machine's. Call `check` before `now`. */
export class ClusterClock {
  #setting: ClockSetting | undefined
  #compared = { atMs: -Infinity, ownMs: 0 }
  #comparing: Promise<void> | undefined

  /** Compares the clocks if that is due. Waits for the result only the first time, and after a jump. */
  async check(context: ClockContext, cluster: Cluster): Promise<void> {
    const hasJumped = () => Math.abs(ownOffsetMs() - this.#compared.ownMs) > slackMs / 2
    if (!hasJumped() && performance.now() - this.#compared.atMs < compareEveryMs) return
    const isUrgent = hasJumped()
    this.#comparing ??= this.#compare(context, cluster)
    if (isUrgent) await this.#comparing
  }

  async #compare(context: ClockContext, cluster: Cluster): Promise<void> {
    const members = await readMemberClocks(context, cluster)
    this.#compared = { atMs: performance.now(), ownMs: ownOffsetMs() }
    this.#setting = chooseClock(this.#compared.ownMs, members, this.#setting)
    this.#comparing = undefined
  }

  now(): ClusterTime {
    const { offsetMs = ownOffsetMs(), isDoubted } = this.#setting ?? {}
    const [ms, ownMs] = [Math.round(performance.now() + offsetMs), Date.now()]
    // While the two agree, the labels can be compared exactly with other times from this machine.
    return isDoubted ? { ms, ownMs } : { ms: Math.abs(ms - ownMs) < slackMs / 2 ? ownMs : ms }
  }
}

/** Returns a clock that has been compared with the members' once. */
export async function startClock(context: ClockContext, cluster: Cluster): Promise<ClusterClock> {
  const clock = new ClusterClock()
  await clock.check(context, cluster)
  return clock
}

export const readClusterTime = async (context: ClockContext, cluster: Cluster): Promise<ClusterTime> =>
  (await startClock(context, cluster)).now()

/** Returns the readings that arrive in time, or as soon as half of all members agree with this machine. Never throws. */
async function readMemberClocks(context: ClockContext, cluster: Cluster): Promise<readonly ClockReading[]> {
  const hosts = Object.values(cluster.members)
  const readings: ClockReading[] = []
  const enough = new AbortController()
  const signal = AbortSignal.any([context.signal, enough.signal])
  const timer = setTimeout(() => enough.abort(), patienceMs)
  const asked = hosts.map(async (host) => {
    readings.push(await readMemberClock({ ...context, signal }, cluster, host))
    if (2 * readings.filter((one) => agrees(ownOffsetMs(), one)).length >= hosts.length) enough.abort()
  })
  await unlessAborted(Promise.allSettled(asked), signal).catch(() => undefined)
  clearTimeout(timer)
  return [...readings]
}

/** etcd's HTTP server sends the time with every response. Source: Go's net/http, `ResponseWriter`. */
async function readMemberClock(context: ClockContext, cluster: Cluster, host: string): Promise<ClockReading> {
  const timed = async (ask: () => Promise<number>): Promise<ClockReading> => {
    const askedMs = performance.now()
    const toldMs = await ask()
    if (!(toldMs > 0)) throw new ActionError(`${host} did not tell the time.`)
    return { leastMs: toldMs - performance.now(), mostMs: toldMs + 1000 - askedMs }
  }
  const url = `${clientUrl(layoutOn(cluster, host))}/version`
  const options = { timeoutMs: patienceMs }
  return timed(() => context.cluster(cluster.name).readDate(host, url, options)).catch((error: unknown) => {
    if (lacksLogin(cluster, host) || context.signal.aborted) throw error
    const argv = ['date', '+%s']
    return timed(async () => 1000 * Number((await context.host(host).exec({ reads: true, argv })).stdout))
  })
}

/** Returns the time by which backups age. If two clocks disagree, a backup is old only once it is so by both. */
export const agingMs = ({ ms, ownMs = ms }: ClusterTime): number => Math.min(ms, ownMs)
