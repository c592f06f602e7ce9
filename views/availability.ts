import { elapsed, grouped } from '../dsl/util/duration.ts'
import { isRecord, recordOf } from '../dsl/util/json.ts'

/** The availability of a cluster during a run. Durations are in milliseconds; timestamps are Unix milliseconds. */
export interface Availability {
  /** Empty if there was no cluster to measure. */
  readonly cluster: string
  readonly sinceMs: number
  readonly untilMs: number
  /** Time not covered by measurements because the worker was unavailable or delayed. */
  readonly notMeasuredMs: number
  readonly writes: RequestStats
  readonly reads: RequestStats
  /** Why measuring stopped before the run finished. */
  readonly stopped?: string
}

/** The results of all reads or all writes. */
export interface RequestStats {
  readonly acknowledged: number
  /** Failed requests by reason: `unreachable`, `noAnswerInTime`, `noLeader`. Other members may have succeeded. */
  readonly failed: Readonly<Record<string, number>>
  /** The time of the first acknowledgement, if there was one. */
  readonly firstMs?: number
  /** The longest time without an acknowledgement from any member. */
  readonly longestGapMs: number
  readonly longestGapAtMs?: number
  /** The step that was running when the gap started. */
  readonly longestGapDuring?: string
  /** The sum of all gaps longer than `unavailableFromMs`. */
  readonly unavailableMs: number
  /** The last error before the first acknowledgement. */
  readonly refusal?: string
  /** Set if failures before the first acknowledgement were not counted, as in audit logs from earlier releases. */
  readonly failuresUncounted?: true
}

/** Extracts the availability from heartbeat details, if present. */
export function availabilityIn(details: unknown): Availability | undefined {
  const { availability } = recordOf(details)
  return isAvailability(availability) ? availability : undefined
}

/** Checks only a few fields, because the value comes from Quorate's own workers. */
const isAvailability = (value: unknown): value is Availability =>
  isRecord(value) && ['cluster', 'sinceMs', 'writes', 'reads'].every((field) => field in value)

/** Gaps longer than this count as unavailability. Clients can be expected to wait this long for a response. */
export const unavailableFromMs = 1000

/** Formats the result for display: one line for writes, one for reads, and one for each measurement caveat. */
export function availabilityLines(measured: Availability): readonly string[] {
  const { cluster, notMeasuredMs, stopped, writes, reads } = measured
  if (cluster === '' && stopped !== undefined) return [`nothing was measured: ${stopped}`]
  return [
    line('writes', writes, measured),
    line('reads', reads, measured),
    ...(notMeasuredMs >= 100
      ? [`not measured for ${elapsed(notMeasuredMs)}: the worker was unavailable or too busy`]
      : []),
    ...(stopped === undefined ? [] : [`measuring stopped: ${stopped}`]),
  ]
}

function line(kind: string, answered: RequestStats, { sinceMs }: Availability): string {
  const { acknowledged, firstMs, unavailableMs, refusal } = answered
  if (firstMs === undefined) return `${kind}: none acknowledged${refusal === undefined ? '' : `: ${refusal}`}`
  const lead = firstMs - sinceMs
  return [
    `${kind}: longest gap ${gap(answered)}`,
    `unavailable ${unavailableMs === 0 ? 'never' : `for ${elapsed(unavailableMs)}`}`,
    `${grouped(acknowledged)} acknowledged`,
    failures(answered),
    ...(lead > unavailableFromMs ? [`first success after ${elapsed(lead)}`] : []),
  ].join(', ')
}

function gap({ longestGapMs, longestGapAtMs, longestGapDuring }: RequestStats): string {
  if (longestGapMs < noteworthyMs || longestGapAtMs === undefined) return milliseconds(longestGapMs)
  const at = `${new Date(longestGapAtMs).toISOString().slice(11, 19)} UTC`
  const during = longestGapDuring === undefined ? '' : `, during “${longestGapDuring}”`
  return `${milliseconds(longestGapMs)} (at ${at}${during})`
}

/** Shorter gaps are normal request latency. */
const noteworthyMs = 100

function failures(answered: RequestStats): string {
  if (answered.failuresUncounted) return 'failures not counted'
  const reasons = Object.entries(answered.failed).toSorted(([, a], [, b]) => b - a)
  const all = reasons.reduce((sum, [, count]) => sum + count, 0)
  if (all === 0) return 'none failed'
  return `${grouped(all)} failed (${reasons.map(([reason, count]) => `${grouped(count)} ${words(reason)}`).join(', ')})`
}

/** Converts `noAnswerInTime` to `no answer in time`. */
const words = (code: string): string => code.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)

const milliseconds = (ms: number): string => (ms < 1000 ? `${Math.round(ms)} ms` : elapsed(ms))

/**
 * Counts the time before the first acknowledged request as downtime, which earlier releases did not do. In a recovery,
 * that time is the outage.
 */
export function withOutage(measured: Availability): Availability {
  const { sinceMs, untilMs, notMeasuredMs } = measured
  const counted = (stats: RequestStats): RequestStats => {
    const ms = (stats.firstMs ?? untilMs) - sinceMs - notMeasuredMs
    if (stats.longestGapAtMs !== undefined && stats.longestGapAtMs < (stats.firstMs ?? untilMs)) return stats
    if (ms <= Math.max(1000, stats.longestGapMs)) return stats
    const { longestGapDuring: _during, ...others } = stats
    return {
      ...others,
      longestGapMs: ms,
      longestGapAtMs: sinceMs,
      unavailableMs: stats.unavailableMs + ms,
      failuresUncounted: true,
    }
  }
  return { ...measured, writes: counted(measured.writes), reads: counted(measured.reads) }
}

/** Returns the result of a probe that measured nothing. `stopped` is the reason. */
export function unmeasured(stopped: string): Availability {
  const nothing = { acknowledged: 0, failed: {}, longestGapMs: 0, unavailableMs: 0 }
  const now = Date.now()
  return {
    cluster: '',
    sinceMs: now,
    untilMs: now,
    notMeasuredMs: 0,
    writes: nothing,
    reads: nothing,
    stopped,
  }
}
