import type { TimeSpan } from './piece.ts'

/** Revisions give the order of events, and clocks only label them. These functions find the labels that are wrong. */

/** The time that a clock showed when the cluster was at a position in its history, such as a revision. */
export interface TimeLabel {
  readonly position: number
  readonly ms: number
}

/** Clocks that differ by no more than this count as equal. */
export const clockToleranceMs = 2000

export const isFuture = (ms: number, nowMs: number): boolean => ms > nowMs + clockToleranceMs

/** Returns a label, or 0 if it must be wrong. */
export const believed = (ms: number, nowMs: number): number => (isFuture(ms, nowMs) ? 0 : ms)

/**
 * Returns the periods in which a time does not identify a state. If two labels contradict their order, either can be
 * the wrong one, so a period reaches from the last label before them that nothing contradicts to the first one after.
 */
export function ambiguousSpans(labels: readonly TimeLabel[], nowMs: number): readonly TimeSpan[] {
  const times = labels.toSorted((a, b) => a.position - b.position || a.ms - b.ms).map(({ ms }) => ms)
  let lowest = Infinity
  const lowestFrom = times
    .toReversed()
    .map((ms) => (lowest = Math.min(lowest, ms)))
    .toReversed()
  const spans: TimeSpan[] = []
  let [highest, soundMs, isOpen] = [0, 0, false]
  for (const [at, ms] of times.entries()) {
    highest = Math.max(highest, believed(ms, nowMs))
    const isSound =
      !isFuture(ms, nowMs) && Math.max(highest - ms, ms - (lowestFrom[at] ?? ms)) <= clockToleranceMs
    if (isSound && isOpen) spans.push({ fromMs: soundMs, untilMs: ms })
    if (isSound) soundMs = ms
    isOpen = !isSound
  }
  return isOpen ? [...spans, { fromMs: soundMs, untilMs: Infinity }] : spans
}

export const isInSpans = (spans: readonly TimeSpan[], ms: number): boolean =>
  spans.some(({ fromMs, untilMs }) => fromMs < ms && ms < untilMs)

/**
 * Adds the ends of snapshots that are before an earlier revision's label. The others say nothing, because a snapshot may
 * end long after later writes.
 */
export const withSnapshotEnds = (labels: readonly TimeLabel[], ends: readonly TimeLabel[], nowMs: number) => [
  ...labels,
  ...ends.filter((end) =>
    labels.some(
      ({ position, ms }) => position < end.position && believed(ms, nowMs) > end.ms + clockToleranceMs,
    ),
  ),
]
