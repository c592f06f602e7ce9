import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../../common/failure.ts'
import { collect, inOrder } from '../../../common/in-order.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { decryption, type Transform } from '../snapshots/age.ts'
import { pathIn, readWhole, type StoredFiles } from '../snapshots/files.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import { openArchive, uncovered } from './archive.ts'
import {
  BrokenChain,
  byBeginning,
  DamagedSegment,
  decodeSegment,
  eventsFingerprint,
  maxSegmentBytes,
  paddedRevision,
  type ChangeSegment,
  type SegmentContent,
  parseSegmentName,
} from './piece.ts'
import { type CheckingContext, recordDefect } from '../snapshots/checks.ts'
import { isFuture, type TimeLabel } from './time-order.ts'

/**
 * A chain is a directory holding the segments of one unbroken history. The cluster ID cannot identify a history,
 * because `--force-new-cluster` keeps the ID and reuses the numbers of lost revisions.
 */
export interface Chain {
  readonly directory: string
  readonly clusterId: string
  readonly startMs: number
  /** The cluster's revision when the chain started. */
  readonly from: number
}

/** Returns the backup destinations that can store chains. Destinations on the members' own hosts cannot. */
export const chainDestinations = ({ backup }: Pick<Cluster, 'backup'>) =>
  (backup?.places ?? []).flatMap(({ host, ...place }) => (host === undefined ? [] : [{ ...place, host }]))

const chainsIn = (place: BackupLocation, cluster: string): string =>
  pathIn(place.directory, `${plainName(cluster)}.changes`)

export const chainAt = (place: BackupLocation, cluster: string, start: Omit<Chain, 'directory'>): Chain => ({
  ...start,
  directory: pathIn(chainsIn(place, cluster), `${start.startMs}-${start.clusterId}-${start.from}`),
})

/** Lists a cluster's chains, oldest first. */
export async function listChains(
  files: StoredFiles,
  place: BackupLocation,
  cluster: string,
): Promise<readonly Chain[]> {
  return (await collect(files.list(chainsIn(place, cluster)))).flatMap((name) => {
    const [, startMs, clusterId = '', from] = /^(\d{13})-([\da-f]{1,16})-(\d{1,16})$/.exec(name) ?? []
    if (startMs === undefined) return []
    return chainAt(place, cluster, { clusterId, startMs: Number(startMs), from: Number(from) })
  })
}

/** Enough for one segment per second for 31 days (2.7 million). */
const mostPieces = 3_000_000

/**
 * Lists the segments that end at or after `revision`, stopping once `isEnough` is true. Sorts them by first revision.
 */
export async function listSegments(
  files: StoredFiles,
  directory: string,
  revision: number,
  isEnough: (piece: ChangeSegment) => boolean = () => false,
): Promise<readonly ChangeSegment[]> {
  const pieces: ChangeSegment[] = []
  let changedUpTo = revision
  for await (const name of files.list(directory, paddedRevision(revision))) {
    const piece = parseSegmentName(name)
    if (piece === undefined) continue
    if (pieces.push(piece) > mostPieces)
      throw new ActionError(`${files.label(directory)} has more than ${mostPieces} segments.`)
    if (piece.first <= piece.last) changedUpTo = piece.last
    // An empty segment's name can sort before the name of the segment it follows: `10-11` before `10-9`.
    if (changedUpTo >= piece.last && isEnough(piece)) break
  }
  return pieces.toSorted(byBeginning)
}

/** A running etcd starts at revision 1, but a snapshot of a cluster with no keys has revision 0. */
export const revisionOf = ({ revision }: Pick<BackupManifest, 'revision'>): number => Math.max(1, revision)

export const begunMs = ({ takenAt }: Pick<BackupManifest, 'takenAt'>): number => Date.parse(takenAt)

/** The manifest fields used to find a snapshot's chain. */
export type ChainBase = Pick<BackupManifest, 'clusterId' | 'revision' | 'takenAt' | 'endedAt'>

/**
 * Checks whether a snapshot was taken after a chain started. To belong to the chain, the snapshot must also have begun
 * (`begunMs`) before the chain ended.
 */
export const mayContinue = ({ clusterId, startMs, from }: Chain, manifest: ChainBase): boolean =>
  clusterId === manifest.clusterId && startMs <= Date.parse(manifest.endedAt) && from <= revisionOf(manifest)

/** Records the damage if an error is about a damaged segment. */
export async function recordIfDamaged(
  context: CheckingContext,
  cluster: string,
  host: string,
  error: unknown,
) {
  if (!(error instanceof DamagedSegment)) return
  const parts = error.path.split('/')
  const [directory, file] = [parts.slice(0, -3).join('/'), parts.slice(-3).join('/')]
  await recordDefect(context, { host, directory }, { cluster, file, result: 'damaged', why: error.message })
}

/** Returns the segments up to the first gap after a revision, and a description of that gap. */
export function unbroken(
  pieces: readonly ChangeSegment[],
  revision: number,
): { pieces: readonly ChangeSegment[]; hole?: string } {
  let reached = revision
  for (const [at, { first, last }] of pieces.entries()) {
    if (first > reached + 1)
      return { pieces: pieces.slice(0, at), hole: `revisions ${reached + 1} to ${first - 1} are missing` }
    reached = Math.max(reached, last)
  }
  return { pieces }
}

/**
 * Checks whether the segments that end at or after a snapshot belong to its history, and have not been pruned.
 * `sinceMs` is the start of the period for which changes are kept.
 */
export const continuesSnapshot = (
  pieces: readonly ChangeSegment[],
  manifest: ChainBase,
  sinceMs: number,
): boolean =>
  pieces.some(({ wholeMs }) => wholeMs >= begunMs(manifest)) &&
  (begunMs(manifest) >= sinceMs || unbroken(pieces, revisionOf(manifest)).pieces.length > 0)

/** Returns how far the segments lead from a revision, by their names. `wholeMs` is 0 if no time is known. */
export function segmentsReach(listed: readonly ChangeSegment[], after: number, nowMs: number) {
  const { pieces, hole } = unbroken(listed, after)
  // The time is that of the highest revision, because an earlier label can be from a clock that was ahead.
  const [end] = labelsOf(pieces, nowMs)
    .filter(({ ms }) => !isFuture(ms, nowMs))
    .toSorted((a, b) => b.position - a.position || b.ms - a.ms)
  return {
    revision: pieces.reduce((most, { last }) => Math.max(most, last), after),
    wholeMs: end?.ms ?? 0,
    hole,
  }
}

export const endLabelOf = (snapshot: ChainBase): TimeLabel => ({
  position: revisionOf(snapshot),
  ms: Date.parse(snapshot.endedAt),
})

/** Returns the times in the names of segments. An empty segment from the future is ignored, because it dates no write. */
export const labelsOf = (pieces: readonly ChangeSegment[], nowMs: number): readonly TimeLabel[] =>
  pieces
    .filter(({ first, last, wholeMs }) => first <= last || !isFuture(wholeMs, nowMs))
    .map(({ last, wholeMs }) => ({ position: last, ms: wholeMs }))

export interface ChainReading {
  readonly cluster: Pick<Cluster, 'name' | 'backup'>
  readonly files: StoredFiles
  readonly directory: string
  /** The result of `listSegments` for `after`. */
  readonly pieces: readonly ChangeSegment[]
  /** The revision of the snapshot. */
  readonly after: number
}

const comparedRevisions = 100_000

interface TimedContent extends SegmentContent, Pick<ChangeSegment, 'wholeMs'> {
  /** The segments of the archive that has just been opened. Their names are not in the listing. */
  readonly unpacked: readonly ChangeSegment[]
}

/**
 * Yields each revision after a snapshot exactly once, in order, one segment at a time. Segments overlap if the
 * response to a write was lost, and overlapping segments must agree. Throws `BrokenChain` at the first fault.
 */
export async function* readChain(reading: ChainReading): AsyncGenerator<TimedContent> {
  const { files, directory } = reading
  const marks = new Map<number, string>()
  let reached = reading.after
  for await (const { path, piece, content, nextFirst, unpacked } of readPieces(reading, () => reached)) {
    if (piece.first > reached + 1)
      throw new BrokenChain(`In ${files.label(directory)}, ${unbroken([piece], reached).hole}.`)
    for (const { revision, events } of content.revisions) {
      if (revision > reached && revision < nextFirst) continue
      const mark = eventsFingerprint(events)
      if ((marks.get(revision) ?? mark) !== mark)
        throw new BrokenChain(
          `${files.label(path)} overlaps another segment but has different changes for revision ${revision}.`,
        )
      marks.set(revision, mark).delete(revision - comparedRevisions)
    }
    const revisions = content.revisions.filter(({ revision }) => revision > reached)
    reached = Math.max(reached, piece.last)
    yield { revisions, leases: content.leases, wholeMs: piece.wholeMs, unpacked }
  }
}

/**
 * Reads the segments. Lists the directory again if a file is unusable, because a segment may have been merged into an
 * archive, or a damaged archive's segments may still exist.
 */
async function* readPieces(
  { cluster, files, directory, pieces: listed }: ChainReading,
  reached: () => number,
) {
  let decrypting: Promise<Transform> | undefined
  const damaged = (path: string, why: string) => new DamagedSegment(files, path, why)
  const fetch = async (piece: ChangeSegment) => {
    if (piece.first > piece.last) return [{ piece, bytes: Buffer.alloc(0) }]
    const path = pathIn(directory, piece.name)
    const stored = { piece, bytes: await readWhole(files, path, maxSegmentBytes) }
    const inside = piece.isArchive ? openArchive(stored) : [stored]
    if (typeof inside === 'string') throw damaged(path, inside)
    return inside
  }
  const decode = async (path: string, piece: ChangeSegment, bytes: Buffer) => {
    if (piece.first > piece.last) return { revisions: [], leases: {} }
    if (piece.isEncrypted) decrypting ??= decryption(cluster, files.label(path))
    return decodeSegment(piece, bytes, piece.isEncrypted ? await decrypting : undefined)
  }
  const unusable = new Set<string>()
  for (let pieces = uncovered(listed), at = 0; ; at = 0)
    try {
      for await (const inside of inOrder(pieces, 4, fetch)) {
        const path = pathIn(directory, pieces[at]?.name ?? '')
        const unpacked = pieces[at]?.isArchive ? inside.map(({ piece }) => piece) : []
        for (const [inner, { piece, bytes }] of inside.entries()) {
          if (piece.last < reached() && pieces[at]?.isArchive) continue
          const content = await decode(path, piece, bytes)
          if (typeof content === 'string') throw damaged(path, content)
          const following = [inside[inner + 1]?.piece, pieces[at + 1]].map((next) => next?.first ?? Infinity)
          yield { path, piece, content, nextFirst: Math.min(...following), unpacked: unpacked.splice(0) }
        }
        at++
      }
      return
    } catch (error) {
      if (!(error instanceof ActionError)) throw error
      unusable.add(pieces[at]?.name ?? '')
      const left = (await listSegments(files, directory, reached())).filter(({ name }) => !unusable.has(name))
      if (!left.some(({ first, last }) => first <= reached() + 1 && last > reached())) throw error
      pieces = uncovered(left)
    }
}

/** Yields the changes from a snapshot up to a revision. Throws `BrokenChain` if any are missing. */
export async function* readChangesUpTo(
  reading: Omit<ChainReading, 'pieces'>,
  last: number,
): AsyncGenerator<TimedContent> {
  const { files, directory, after } = reading
  if (last <= after) return
  const isEnough = ({ first }: ChangeSegment) => first > last + comparedRevisions
  const pieces = await listSegments(files, directory, after, isEnough)
  for await (const { revisions, ...others } of readChain({ ...reading, pieces })) {
    yield { revisions: revisions.filter(({ revision }) => revision <= last), ...others }
    if ((revisions.at(-1)?.revision ?? 0) >= last) return
  }
  throw new BrokenChain(`${files.label(directory)} ends before revision ${last}.`)
}
