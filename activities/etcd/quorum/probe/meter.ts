import { type RequestStats, type Availability, unavailableFromMs } from '../../../../views/availability.ts'

export type RequestKind = 'writes' | 'reads'

/**
 * Creates a meter, which counts requests and measures gaps. Gaps are periods when no request was acknowledged. A gap
 * starts with the first request after an acknowledgement and ends with the next acknowledgement. The time before the
 * first acknowledgement only counts as a gap if a request failed during it, because the first connection may be slow.
 *
 * `before` is the result of an earlier probe in the same run. The time since that probe counts as unmeasured.
 */
export function createMeter(cluster: string, startMs: number, before?: Availability) {
  const kinds = { writes: createCounter(before?.writes), reads: createCounter(before?.reads) }
  const sinceMs = before?.sinceMs ?? startMs
  let notMeasuredMs = before === undefined ? 0 : before.notMeasuredMs + Math.max(0, startMs - before.untilMs)
  return {
    ...kinds,
    /** Excludes an unmeasured period from gaps. */
    missed(fromMs: number, toMs: number): void {
      notMeasuredMs += toMs - fromMs
      kinds.writes.missed(toMs - fromMs)
      kinds.reads.missed(toMs - fromMs)
    },
    /** Returns the availability up to `atMs`, including any gap that is still open. */
    figures: (atMs: number): Availability => ({
      cluster,
      sinceMs,
      untilMs: atMs,
      notMeasuredMs,
      writes: kinds.writes.figures(atMs),
      reads: kinds.reads.figures(atMs),
    }),
    /** Returns the length of the current gap. */
    waitingMs: (atMs: number): number => Math.max(kinds.writes.waitingMs(atMs), kinds.reads.waitingMs(atMs)),
  }
}

interface Gap {
  readonly atMs: number
  /** How much of the gap was not measured. */
  readonly missedMs: number
}

function createCounter(before: RequestStats | undefined) {
  let acknowledged = before?.acknowledged ?? 0
  let firstMs = before?.firstMs
  let longest = { ms: before?.longestGapMs ?? 0, atMs: before?.longestGapAtMs }
  let unavailableMs = before?.unavailableMs ?? 0
  let refusal = before?.refusal
  let open: Gap | undefined
  const failed = new Map(Object.entries(before?.failed ?? {}))
  const lengthOf = ({ atMs, missedMs }: Gap, now: number) => Math.max(0, now - atMs - missedMs)
  const longer = (gap: Gap, now: number) =>
    lengthOf(gap, now) > longest.ms ? { ms: lengthOf(gap, now), atMs: gap.atMs } : longest
  const outage = (gap: Gap, now: number) => (lengthOf(gap, now) > unavailableFromMs ? lengthOf(gap, now) : 0)
  const isConnecting = (): boolean => firstMs === undefined && failed.size === 0

  return {
    asked(atMs: number): void {
      open ??= { atMs, missedMs: 0 }
    },
    acknowledged(atMs: number): void {
      if (isConnecting()) open = undefined
      acknowledged++
      firstMs ??= atMs
      refusal = undefined
      if (open === undefined) return
      longest = longer(open, atMs)
      unavailableMs += outage(open, atMs)
      open = undefined
    },
    failed(reason: string, message: string): void {
      if (firstMs === undefined) refusal = message
      failed.set(reason, (failed.get(reason) ?? 0) + 1)
    },
    missed(ms: number): void {
      if (open !== undefined) open = { ...open, missedMs: open.missedMs + ms }
    },
    waitingMs: (atMs: number): number => (open === undefined ? 0 : lengthOf(open, atMs)),
    figures(now: number): RequestStats {
      const gap = isConnecting() ? undefined : open
      const { ms, atMs } = gap === undefined ? longest : longer(gap, now)
      return {
        acknowledged,
        failed: Object.fromEntries(failed),
        ...(firstMs !== undefined && { firstMs }),
        longestGapMs: ms,
        ...(atMs !== undefined && { longestGapAtMs: atMs }),
        unavailableMs: unavailableMs + (gap === undefined ? 0 : outage(gap, now)),
        ...(refusal !== undefined && { refusal }),
      }
    },
  }
}
