import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import { collect } from '../../../common/in-order.ts'
import { filesAt, type DestinationContext } from '../snapshots/files.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'
import type { Repository } from '../snapshots/repository.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import { begunMs, chainDestinations, listChains, mayContinue, revisionOf, unbroken } from './chain.ts'
import { byBeginning, parseSegmentName, type TimeSpan, untimedNamed } from './piece.ts'

/** A range of times that can be restored. For a snapshot with no later changes, it is a single instant. */
export interface RestorableRange extends TimeSpan {
  readonly timeline: string
}

/** Finds the restorable time ranges of all timelines from the file names, earliest first. */
export async function findRanges(
  context: DestinationContext,
  cluster: Cluster,
  { backups, lineage, silent }: Repository,
): Promise<{ readonly ranges: readonly RestorableRange[]; readonly unknown: readonly string[] }> {
  const snapshots = backups.filter(({ present }) => present).map(({ manifest }) => manifest)
  const places = cluster.backup?.continuous
    ? chainDestinations(cluster).filter(({ host }) => !silent.includes(host))
    : []
  const listed = await Promise.all(
    places.map((place) => attempt(() => listSpans(context, cluster, place, snapshots))),
  )
  const instants = snapshots.map((snapshot) => {
    const endedMs = Date.parse(snapshot.endedAt)
    return { snapshot, fromMs: endedMs, untilMs: endedMs }
  })
  const spans = [...instants, ...listed.flatMap((one) => ('value' in one ? one.value : []))]
  const ranges = spans.map(({ snapshot, fromMs, untilMs }) => ({
    timeline: lineage.timelineOf(snapshot),
    fromMs,
    untilMs: Math.min(untilMs, (lineage.eraOf(snapshot)?.untilMs ?? Infinity) - 1),
  }))
  return { ranges: joined(ranges), unknown: listed.flatMap((one) => ('why' in one ? one.why : [])) }
}

async function listSpans(
  context: DestinationContext,
  { name }: Cluster,
  place: BackupLocation,
  snapshots: readonly BackupManifest[],
) {
  const files = filesAt(context, name, place.host)
  const chains = await listChains(files, place, name)
  const spans: (TimeSpan & { readonly snapshot: BackupManifest })[] = []
  for (const chain of chains) {
    const own = snapshots.filter((snapshot) => chains.findLast((one) => mayContinue(one, snapshot)) === chain)
    const names = own.length > 0 ? await collect(files.list(chain.directory)) : []
    const pieces = names.flatMap((file) => parseSegmentName(file) ?? []).toSorted(byBeginning)
    const untimed = names.flatMap((file) => untimedNamed(file) ?? [])
    for (const snapshot of own) {
      const after = revisionOf(snapshot)
      const later = pieces.filter(({ last }) => last >= after)
      const untilMs = unbroken(later, after).pieces.reduce((most, { wholeMs }) => Math.max(most, wholeMs), 0)
      if (untilMs < begunMs(snapshot)) continue
      for (const span of without({ fromMs: Date.parse(snapshot.endedAt), untilMs }, untimed))
        spans.push({ ...span, snapshot })
    }
  }
  return spans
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
