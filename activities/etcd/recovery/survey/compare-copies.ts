import type { WalSegment } from '../../access/host/wal-end.ts'
import { compareLogs, latestKeys } from '../../backup/history/compare-logs.ts'
import { type ClusterHistory, lostCopies, type PlacedCopy } from '../../backup/history/copy.ts'
import { exceeds, hasOwnWrites } from '../../backup/history/place.ts'
import type { BackupManifest } from '../../backup/snapshots/manifest.ts'
import type { ObservedHost } from '../../diagnosis/observe/observation.ts'
import { type Copy, isInPlace, placeOf, type Verdict } from './copy.ts'

/** Works out which copies have the writes of which others. */

/** A copy with the evidence that must not become an output. */
export interface Examined<Kind extends Copy = Copy> {
  readonly copy: Kind
  readonly segment?: WalSegment | undefined
  readonly manifest?: BackupManifest | undefined
  /** For a backup: how often its cluster has gone back since. */
  readonly reversals?: number
  /** The timelines that led to it, with the last revision of each. */
  readonly ancestry?: ReadonlyMap<string, number> | undefined
}

/** The result of comparing the hashes of two copies at the revision of the second. */
export interface HashEvidence {
  readonly places: readonly [string, string]
  readonly isSame: boolean
}

/**
 * Where a copy stands, according to the diagnosis: in the history of the served data, `apart` from it, possibly in
 * `either`, or `alone`, so that only a hash can link it to another.
 */
export type Side = 'served' | 'apart' | 'either' | 'alone'

/** A restore drops the entries that a log does not mark as committed. See `survivor.try`. */
const committedPart = ({ entries, end }: WalSegment): WalSegment => ({
  entries: entries.filter(({ index }) => index <= end.commit),
  end: { ...end, index: end.commit },
})

/** Returns what only `other` has, or undefined if the logs do not tell. */
function logBeyond(one: Examined, other: Examined) {
  if (!one.segment || !other.segment || one.copy.clusterId !== other.copy.clusterId) return undefined
  return compareLogs(other.segment, committedPart(one.segment), true)
}

export function compareByLog(one: Examined, other: Examined): Verdict | undefined {
  const beyond = logBeyond(one, other)
  return beyond && (beyond.mayHaveWrites ? 'lacks' : 'contains')
}

/** Returns the hosts whose database is unusable, and whose log may have committed writes that every other log lacks. */
export function findStranded(hosts: readonly ObservedHost[], all: readonly Examined[]): string[] {
  return hosts.flatMap(({ host, segment, clusterId }) => {
    if (!segment || all.some(({ copy }) => isInPlace(copy) && copy.host === host)) return []
    // A log that cannot be compared begins after this one has ended.
    const isLacking = all.flatMap((one) =>
      one.segment && one.copy.clusterId === clusterId
        ? compareLogs(segment, one.segment)?.mayHaveWrites === true
        : [],
    )
    return isLacking.length > 0 && isLacking.every(Boolean) ? host : []
  })
}

export const placedIn = ({ copies }: ClusterHistory, copy: Copy): PlacedCopy | undefined =>
  copies.find(({ kind, host, path }) =>
    isInPlace(copy) ? kind === 'member' && host === copy.host : kind !== 'member' && path === copy.path,
  )

export function sideOfCopy(one: Examined, all: readonly Examined[], history: ClusterHistory): Side {
  const { copy, reversals = 0 } = one
  const served = all.find((each) => isInPlace(each.copy) && each.copy.host === history.served.host)
  const placed = placedIn(history, copy)
  if (one === served) return 'served'
  if (placed?.lost || (placed && hasOwnWrites(placed) && placed.place !== 'ahead')) return 'apart'
  if (copy.kind === 'backup') {
    if (reversals > 0 || copy.isOfStop) return 'alone'
    return served && !exceeds(copy.revision, served.copy.revision) ? 'served' : 'either'
  }
  if (!served) return 'either'
  if (copy.clusterId !== undefined && copy.clusterId !== served.copy.clusterId) return 'apart'
  const verdicts = [compareByLog(served, one), compareByLog(one, served)]
  if (verdicts.includes('contains')) return 'served'
  if (verdicts.every((verdict) => verdict === 'lacks')) return 'apart'
  const isInDoubt = placed !== undefined || exceeds(copy.revision, served.copy.revision)
  return isInDoubt && lostCopies(history).length > 0 ? 'either' : 'served'
}

/** A cluster at revision 1 has never been written to. */
const hasNoWrites = ({ copy, segment }: Examined): boolean =>
  copy.revision !== undefined && copy.revision <= 1 && latestKeys(segment?.entries ?? []).length === 0

interface Sided extends Examined {
  readonly side: Side
  readonly isUnproven: boolean
}

function compare(one: Sided, other: Sided, hashes: readonly HashEvidence[]): Verdict | undefined {
  if (hasNoWrites(other)) return 'contains'
  const [mine, theirs] = [one.copy, other.copy]
  const hashed = (a: Copy, b: Copy) =>
    hashes.find(({ places }) => places[0] === placeOf(a) && places[1] === placeOf(b))?.isSame
  if (hashed(mine, theirs) === false || hashed(theirs, mine) === false) return 'lacks'
  const byLog = compareByLog(one, other)
  if (byLog) return byLog
  if (mine.clusterId && theirs.clusterId && mine.clusterId !== theirs.clusterId) {
    const isAncestor = !exceeds(theirs.revision ?? Infinity, one.ancestry?.get(theirs.timeline ?? '') ?? -1)
    const isWhole = theirs.kind !== 'backup' || !theirs.point?.changesPath
    return isAncestor || (isWhole && hashed(mine, theirs)) ? 'contains' : undefined
  }
  if (hashed(mine, theirs) ?? hashed(theirs, mine)) return 'related'
  if (mine.kind === 'backup' && theirs.kind === 'backup')
    return one.reversals === other.reversals && !mine.isOfStop && !theirs.isOfStop ? 'related' : undefined
  const sides = new Set([one.side, other.side])
  if (sides.has('alone')) return undefined
  if (sides.has('either') || one.side === other.side) return 'related'
  return one.side === 'served' && !other.isUnproven ? 'lacks' : undefined
}

/** Returns the copies with their verdicts on each other. Those that have diverged get the keys of their own writes. */
export function compareCopies(
  examined: readonly Examined[],
  history: ClusterHistory,
  hashes: readonly HashEvidence[] = [],
): Copy[] {
  const all = examined.map((one): Sided => ({
    ...one,
    side: sideOfCopy(one, examined, history),
    isUnproven: placedIn(history, one.copy)?.isUnproven === true,
  }))
  return all.map((one) => {
    const others = all.filter((other) => other !== one)
    const verdicts = others.map((other) => [placeOf(other.copy), compare(one, other, hashes)] as const)
    const versus = Object.fromEntries(
      verdicts.flatMap(([place, verdict]) => (verdict ? [[place, verdict]] : [])),
    )
    const [own] = others
      .flatMap((other) => logBeyond(other, one) ?? [])
      .filter(({ conflicts }) => conflicts)
      .toSorted((a, b) => a.writes - b.writes)
    const isInDoubt = all.some(({ side }) => side === 'apart')
    const keys = own ? [...own.keys] : latestKeys(isInDoubt ? (one.segment?.entries ?? []) : [])
    const isMatched =
      one.copy.kind === 'backup' &&
      hashes.some(({ places, isSame }) => isSame && places[1] === placeOf(one.copy))
    return {
      ...one.copy,
      versus,
      latestKeys: keys,
      ...(own && { ownWrites: own.writes }),
      ...(isMatched && { isMatched }),
    }
  })
}
