import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { collect, inOrder } from '../../common/in-order.ts'
import { plainName } from '../../host/files/shell-functions.ts'
import { decryption, type Transform } from '../backup/age.ts'
import { pathIn, readWhole, type StoredFiles } from '../backup/files.ts'
import type { BackupManifest } from '../backup/manifest.ts'
import type { BackupPlace } from '../backup/store.ts'
import { openArchive, uncovered } from './archive.ts'
import {
  byBeginning,
  decodePiece,
  markOf,
  mostPieceBytes,
  paddedRevision,
  type ChangePiece,
  type PieceContent,
  pieceNamed,
} from './piece.ts'

/**
 * A chain is a directory with the pieces of one unbroken history. The cluster ID cannot stand for that:
 * `--force-new-cluster` keeps it, and gives out lost revisions a second time.
 */
export interface Chain {
  readonly directory: string
  readonly clusterId: string
  readonly startMs: number
  /** The revision of the cluster at the start. */
  readonly from: number
}

/** The places that can have chains. The members' own hosts have none. */
export const chainPlaces = ({ backup }: Pick<Cluster, 'backup'>) =>
  (backup?.places ?? []).flatMap(({ host, ...place }) => (host === undefined ? [] : [{ ...place, host }]))

const chainsIn = (place: BackupPlace, cluster: string): string =>
  pathIn(place.directory, `${plainName(cluster)}.changes`)

export const chainAt = (place: BackupPlace, cluster: string, start: Omit<Chain, 'directory'>): Chain => ({
  ...start,
  directory: pathIn(chainsIn(place, cluster), `${start.startMs}-${start.clusterId}-${start.from}`),
})

/** Oldest first. */
export async function listChains(
  files: StoredFiles,
  place: BackupPlace,
  cluster: string,
): Promise<readonly Chain[]> {
  return (await collect(files.list(chainsIn(place, cluster)))).flatMap((name) => {
    const [, startMs, clusterId = '', from] = /^(\d{13})-([\da-f]{1,16})-(\d{1,16})$/.exec(name) ?? []
    if (startMs === undefined) return []
    return chainAt(place, cluster, { clusterId, startMs: Number(startMs), from: Number(from) })
  })
}

/** 31 days have 2.7 million seconds. */
const mostPieces = 3_000_000

/** Lists the pieces that end at `revision` or later, until `isEnough`. Sorts them by their beginning. */
export async function listPieces(
  files: StoredFiles,
  directory: string,
  revision: number,
  isEnough: (piece: ChangePiece) => boolean = () => false,
): Promise<readonly ChangePiece[]> {
  const pieces: ChangePiece[] = []
  let changedUpTo = revision
  for await (const name of files.list(directory, paddedRevision(revision))) {
    const piece = pieceNamed(name)
    if (piece === undefined) continue
    if (pieces.push(piece) > mostPieces)
      throw new ActionError(`${files.label(directory)} has more than ${mostPieces} pieces.`)
    if (piece.first <= piece.last) changedUpTo = piece.last
    // The name of an empty piece can sort before that of the changes that it follows: `10-11` before `10-9`.
    if (changedUpTo >= piece.last && isEnough(piece)) break
  }
  return pieces.toSorted(byBeginning)
}

/** A running etcd starts at revision 1, but the snapshot of a cluster without keys has revision 0. */
export const revisionOf = ({ revision }: Pick<BackupManifest, 'revision'>): number => Math.max(1, revision)

export const begunMs = ({ takenAt }: Pick<BackupManifest, 'takenAt'>): number => Date.parse(takenAt)

/** The facts about a snapshot by which its chain is found. */
export type ChainBase = Pick<BackupManifest, 'clusterId' | 'revision' | 'takenAt' | 'endedAt'>

/** True if a snapshot lies after the start of a chain. It belongs to the chain if that went on after `begunMs`. */
export const mayContinue = ({ clusterId, startMs, from }: Chain, manifest: ChainBase): boolean =>
  clusterId === manifest.clusterId && startMs <= Date.parse(manifest.endedAt) && from <= revisionOf(manifest)

/** A piece is missing or damaged, or contradicts another. */
export class BrokenChain extends ActionError {}

/** Returns the pieces up to the first hole after a revision, and a sentence about that hole. Pure. */
export function unbroken(
  pieces: readonly ChangePiece[],
  revision: number,
): { pieces: readonly ChangePiece[]; hole?: string } {
  let reached = revision
  for (const [at, { first, last }] of pieces.entries()) {
    if (first > reached + 1)
      return { pieces: pieces.slice(0, at), hole: `the revisions ${reached + 1} to ${first - 1} are missing` }
    reached = Math.max(reached, last)
  }
  return { pieces }
}

export interface ChainReading {
  readonly cluster: Pick<Cluster, 'name' | 'backup'>
  readonly files: StoredFiles
  readonly directory: string
  /** The result of `listPieces` for `after`. */
  readonly pieces: readonly ChangePiece[]
  /** The revision of the snapshot. */
  readonly after: number
}

const comparedRevisions = 100_000

type TimedContent = PieceContent & Pick<ChangePiece, 'wholeMs'>

/**
 * Yields each revision after a snapshot once, in order, piece by piece. Pieces overlap after a write whose answer was
 * lost, and must agree then. Throws `BrokenChain` when it comes to a fault.
 */
export async function* readChain(reading: ChainReading): AsyncGenerator<TimedContent> {
  const { files, directory } = reading
  const marks = new Map<number, string>()
  let reached = reading.after
  for await (const { path, piece, content, nextFirst } of readPieces(reading, () => reached)) {
    if (piece.first > reached + 1)
      throw new BrokenChain(`In ${files.label(directory)}, ${unbroken([piece], reached).hole}.`)
    for (const { revision, events } of content.revisions) {
      if (revision > reached && revision < nextFirst) continue
      const mark = markOf(events)
      if ((marks.get(revision) ?? mark) !== mark)
        throw new BrokenChain(
          `${files.label(path)} overlaps another piece, and has other changes for the revision ${revision}.`,
        )
      marks.set(revision, mark).delete(revision - comparedRevisions)
    }
    const revisions = content.revisions.filter(({ revision }) => revision > reached)
    reached = Math.max(reached, piece.last)
    yield { revisions, leases: content.leases, wholeMs: piece.wholeMs }
  }
}

/** After a file that cannot be used, it lists again: a piece may have been merged, or still lie beside its archive. */
async function* readPieces(
  { cluster, files, directory, pieces: listed }: ChainReading,
  reached: () => number,
) {
  let decrypting: Promise<Transform> | undefined
  const damaged = (path: string, why: string) => new BrokenChain(`${files.label(path)} is damaged: ${why}.`)
  const fetch = async (piece: ChangePiece) => {
    if (piece.first > piece.last) return [{ piece, bytes: Buffer.alloc(0) }]
    const path = pathIn(directory, piece.name)
    const stored = { piece, bytes: await readWhole(files, path, mostPieceBytes) }
    const inside = piece.isArchive ? openArchive(stored) : [stored]
    if (typeof inside === 'string') throw damaged(path, inside)
    return inside
  }
  const unusable = new Set<string>()
  for (let pieces = uncovered(listed), at = 0; ; at = 0)
    try {
      for await (const inside of inOrder(pieces, 4, fetch)) {
        const path = pathIn(directory, pieces[at]?.name ?? '')
        for (const [inner, { piece, bytes }] of inside.entries()) {
          if (piece.last < reached() && pieces[at]?.isArchive) continue
          const decrypt =
            piece.isEncrypted && piece.first <= piece.last
              ? await (decrypting ??= decryption(cluster, files.label(path)))
              : undefined
          const content =
            piece.first > piece.last
              ? { revisions: [], leases: {} }
              : await decodePiece(piece, bytes, decrypt)
          if (typeof content === 'string') throw damaged(path, content)
          const nextFirst = Math.min(
            inside[inner + 1]?.piece.first ?? Infinity,
            pieces[at + 1]?.first ?? Infinity,
          )
          yield { path, piece, content, nextFirst }
        }
        at++
      }
      return
    } catch (error) {
      if (!(error instanceof ActionError)) throw error
      unusable.add(pieces[at]?.name ?? '')
      const left = (await listPieces(files, directory, reached())).filter(({ name }) => !unusable.has(name))
      if (!left.some(({ first, last }) => first <= reached() + 1 && last > reached())) throw error
      pieces = uncovered(left)
    }
}

/** Yields the changes after a snapshot up to a revision. Throws `BrokenChain` unless all are there. */
export async function* changesUpTo(
  reading: Omit<ChainReading, 'pieces'>,
  last: number,
): AsyncGenerator<TimedContent> {
  const { files, directory, after } = reading
  if (last <= after) return
  const pieces = await listPieces(files, directory, after, (piece) => piece.first > last + comparedRevisions)
  for await (const { revisions, ...others } of readChain({ ...reading, pieces })) {
    yield { revisions: revisions.filter(({ revision }) => revision <= last), ...others }
    if ((revisions.at(-1)?.revision ?? 0) >= last) return
  }
  throw new BrokenChain(`${files.label(directory)} ends before the revision ${last}.`)
}
