import { attempt } from '../../../common/failure.ts'
import { uncovered } from './archive.ts'
import { type ChainReading, labelsOf, readChain, unbroken } from './chain.ts'
import {
  ambiguousSpans,
  believed,
  isFuture,
  isInSpans,
  type TimeLabel,
  withSnapshotEnds,
} from './time-order.ts'

/** A time limit and a revision limit. The latest restore point within both limits is selected. */
export interface PointTarget {
  readonly timeMs: number
  readonly revision: number
  /** The present time. Later labels must be wrong. Default: by this machine's clock. */
  readonly nowMs?: number
}

interface CheckedReading extends ChainReading {
  readonly snapshotEnd: TimeLabel
  readonly onError: (error: unknown) => Promise<void>
}

/**
 * Reads from the first segment that reaches the target, stepping back for as long as every revision read is past the
 * target.
 */
export async function readEnd(reading: CheckedReading, target: PointTarget) {
  const { nowMs = Date.now() } = target
  const pieces = uncovered(unbroken(reading.pieces, reading.after).pieces)
  let at = pieces.findIndex(
    ({ last, wholeMs }) => believed(wholeMs, nowMs) >= target.timeMs || last >= target.revision,
  )
  // The last segment may contain writes made after the timestamp in its name.
  if (at < 0 && target.timeMs < Infinity) at = pieces.findLastIndex(({ first, last }) => first <= last)
  if (at < 0) return {}
  // So may any other one, and a label from the future says nothing.
  while (at > 0 && isFuture(pieces[at - 1]?.wholeMs ?? 0, nowMs)) at--
  for (let step = 1; ; step *= 2) {
    const after = Math.max(reading.after, (pieces[at]?.first ?? 0) - 1)
    const rest = reading.pieces.slice(reading.pieces.findIndex((piece) => piece === pieces[at]))
    const reach = await readTowards({ ...reading, pieces: rest, after }, target, reading.pieces)
    if (reach.revision > after || after === reading.after || reach.problem !== undefined) return reach
    const changed = pieces.findLastIndex(({ first, last }, index) => index <= at - step && first <= last)
    at = Math.max(0, changed)
  }
}

/** Reads every segment up to the target. `listed` has all segments after the snapshot, whose names are also labels. */
export async function readTowards(reading: CheckedReading, target: PointTarget, listed = reading.pieces) {
  const { timeMs, nowMs = Date.now() } = target
  const labels = [...labelsOf(listed, nowMs)]
  let [revision, wholeMs, isAtTarget] = [reading.after, 0, false]
  const read = async () => {
    for await (const segment of readChain(reading)) {
      for (const label of labelsOf(segment.unpacked, nowMs)) labels.push(label)
      for (const next of segment.revisions) {
        const [afterMs, beforeMs] = [believed(next.afterMs, nowMs), believed(next.beforeMs, nowMs)]
        if (next.afterMs !== labels.at(-1)?.ms) labels.push({ position: next.revision - 1, ms: next.afterMs })
        if (beforeMs < next.afterMs) labels.push({ position: next.revision, ms: next.beforeMs })
        if (isAtTarget) continue
        wholeMs = Math.min(Math.max(wholeMs, afterMs), beforeMs || Infinity)
        isAtTarget = beforeMs > timeMs || next.revision > target.revision
        if (!isAtTarget) ({ revision } = next)
      }
      if (!isAtTarget) wholeMs = Math.max(wholeMs, believed(segment.wholeMs, nowMs))
      if ((isAtTarget ||= wholeMs >= timeMs || revision >= target.revision)) return
    }
  }
  const ended = await attempt(() =>
    read().catch(async (error: unknown) => {
      await reading.onError(error)
      throw error
    }),
  )
  return {
    revision,
    wholeMs: Math.min(wholeMs, timeMs),
    isAtTarget,
    isAmbiguous:
      timeMs < Infinity &&
      isInSpans(ambiguousSpans(withSnapshotEnds(labels, [reading.snapshotEnd], nowMs), nowMs), timeMs),
    problem: 'why' in ended ? ended.why : undefined,
  }
}
