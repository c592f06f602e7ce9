import { byTakenLast } from '../snapshots/manifest.ts'
import { knownDefect } from '../snapshots/store.ts'
import { begunMs, endLabelOf, labelsOf, mayContinue, segmentsReach, revisionOf } from './chain.ts'
import { chainsAfter, type Holdings, type ListedChain } from './holdings.ts'
import type { TimeSpan } from './piece.ts'
import { ambiguousSpans, clockToleranceMs, isFuture, withSnapshotEnds } from './time-order.ts'

/** A range of times that can be restored. For a snapshot with no later changes, it is a single instant. */
export interface RestorableRange extends TimeSpan {
  readonly timeline: string
}

/** Returns the restorable time ranges of all timelines, earliest first. */
export function restorableRanges(holdings: Holdings, nowMs: number): readonly RestorableRange[] {
  const { backups, lineage, chains } = holdings
  const usable = backups.filter((one) => knownDefect(one) === '').map(({ manifest }) => manifest)
  const ambiguous = new Map<string, readonly TimeSpan[]>()
  const ranges = [...new Map(usable.map((one) => [one.file, one])).values()].flatMap((snapshot) => {
    const [timeline, endedMs] = [lineage.timelineOf(snapshot), Date.parse(snapshot.endedAt)]
    const doubted = ambiguous.get(timeline) ?? ambiguousTimes(holdings, timeline, nowMs)
    ambiguous.set(timeline, doubted)
    const spans = chainsAfter(chains, snapshot, 0).flatMap(({ pieces, spans: untimed }) =>
      without(
        { fromMs: endedMs, untilMs: segmentsReach(pieces, revisionOf(snapshot), nowMs).wholeMs },
        untimed,
      ),
    )
    const lastMs = Math.min((lineage.eraOf(snapshot)?.untilMs ?? Infinity) - 1, nowMs + clockToleranceMs)
    return [{ fromMs: endedMs, untilMs: endedMs }, ...spans]
      .flatMap((span) => without({ ...span, untilMs: Math.min(span.untilMs, lastMs) }, doubted))
      .map((span) => ({ ...span, timeline }))
  })
  return joined(ranges)
}

/** Returns the periods of a timeline in which clocks contradict each other, or the order of the revisions. */
export function ambiguousTimes(
  { backups, lineage, chains }: Holdings,
  timeline: string,
  nowMs: number,
): TimeSpan[] {
  const snapshots = backups
    .map(({ manifest }) => manifest)
    .filter((one) => lineage.timelineOf(one) === timeline)
    .toSorted(byTakenLast)
  const own = chains.filter((chain) => snapshots.some(({ clusterId }) => clusterId === chain.clusterId))
  const labels = snapshots.map((one, at) => ({ position: -at, ms: begunMs(one) }))
  return [
    ...ambiguousSpans(
      labels.filter(({ ms }) => !isFuture(ms, nowMs)),
      nowMs,
    ),
    ...own.flatMap((chain) => [
      ...ambiguousSpans(
        withSnapshotEnds(
          labelsOf([...chain.pieces, ...chain.damaged], nowMs),
          snapshots.filter((one) => mayContinue(chain, one)).map(endLabelOf),
          nowMs,
        ),
        nowMs,
      ),
      ...chain.spans.filter(({ kind }) => kind === 'skewed'),
      ...overlapsOf(chain, own, nowMs),
    ]),
  ]
}

/** Returns the periods that a chain shares with chains of later revisions. */
function overlapsOf(chain: ListedChain, others: readonly ListedChain[], nowMs: number): readonly TimeSpan[] {
  const { revision, wholeMs } = segmentsReach(
    chain.pieces,
    (chain.pieces.at(-1)?.first ?? Infinity) - 1,
    nowMs,
  )
  return others
    .filter(({ place, from }) => place === chain.place && from > revision)
    .filter(({ startMs }) => chain.startMs < startMs && startMs + clockToleranceMs < wholeMs)
    .map(({ startMs }) => ({ fromMs: startMs, untilMs: wholeMs }))
}

function without(span: TimeSpan, gaps: readonly TimeSpan[]): readonly TimeSpan[] {
  const left: TimeSpan[] = []
  let { fromMs } = span
  for (const gap of gaps.toSorted((a, b) => a.fromMs - b.fromMs)) {
    left.push({ fromMs, untilMs: Math.min(gap.fromMs, span.untilMs) })
    fromMs = Math.max(fromMs, gap.untilMs)
  }
  return [...left, { ...span, fromMs }]
}

/** Merges adjacent or overlapping ranges of the same timeline and drops empty ones. */
function joined(ranges: readonly RestorableRange[]): readonly RestorableRange[] {
  const all: { -readonly [Key in keyof RestorableRange]: RestorableRange[Key] }[] = []
  const filled = ranges.filter(({ fromMs, untilMs }) => fromMs <= untilMs)
  for (const range of filled.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = all.findLast(({ timeline }) => timeline === range.timeline)
    if (last && range.fromMs <= last.untilMs) last.untilMs = Math.max(last.untilMs, range.untilMs)
    else all.push({ ...range })
  }
  return all
}
