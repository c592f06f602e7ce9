import { unzipSync, zipSync } from 'fflate'
import { inOrder } from '../../../common/in-order.ts'
import { pathIn, readWhole, type StoredFiles } from '../snapshots/files.ts'
import {
  byBeginning,
  DamagedSegment,
  type ChangeSegment,
  maxSegmentBytes,
  segmentName,
  parseSegmentName,
} from './piece.ts'
import { sha256Of } from '../../../common/sha256.ts'

/** An archive is a zip file of segments exactly as they were stored, so merging segments needs no decryption key. */

export interface StoredSegment {
  readonly piece: ChangeSegment
  readonly bytes: Buffer
}

/**
 * Filters out files that an archive already contains. Object lock or a crash can leave such files behind. The input
 * must be sorted with `byBeginning`.
 */
export function uncovered(pieces: readonly ChangeSegment[]): readonly ChangeSegment[] {
  let cover: ChangeSegment | undefined
  return pieces.filter((piece) => {
    if (cover && piece.last <= cover.last && piece.wholeMs <= cover.wholeMs) return false
    if (piece.isArchive) cover = piece
    return true
  })
}

/** Returns the segments in an archive, or the reason the archive is damaged. */
export function openArchive({ piece: archive, bytes }: StoredSegment): readonly StoredSegment[] | string {
  if (!sha256Of(bytes).startsWith(archive.digest)) return 'it was modified after it was written'
  try {
    const entries = Object.entries(unzipSync(bytes, { filter: ({ compression }) => compression === 0 }))
    return entries
      .flatMap(([name, content]) => {
        const piece = parseSegmentName(name)
        return piece ? { piece, bytes: Buffer.from(content.buffer, content.byteOffset, content.length) } : []
      })
      .toSorted((a, b) => byBeginning(a.piece, b.piece))
  } catch {
    return 'its contents cannot be read'
  }
}

/** Segments are merged once there are this many, or once the oldest reaches this age. */
const [leastPieces, longestWaitMs] = [200, 3_600_000]
const [mostPieces, mostBytes] = [1000, 32 * 2 ** 20]

/** Returns the gap-free sequences of segments that are due to be merged. */
export function dueForMerging(
  pieces: readonly ChangeSegment[],
  nowMs: number,
): readonly (readonly ChangeSegment[])[] {
  const runs: ChangeSegment[][] = [[]]
  let reached = Infinity
  for (const piece of uncovered(pieces)) {
    if (piece.isArchive || piece.first > reached + 1 || runs.at(-1)?.length === mostPieces) runs.push([])
    if (!piece.isArchive) runs.at(-1)?.push(piece)
    reached = runs.at(-1)?.[1] ? Math.max(reached, piece.last) : piece.last
  }
  return runs.filter(
    ([first, ...others]) =>
      first &&
      others.length > 0 &&
      (others.length >= leastPieces || Math.abs(nowMs - first.wholeMs) > longestWaitMs),
  )
}

/** Replaces a sequence of segments with archives. A segment is removed only after its archive has been read back. */
export async function mergeSegments(
  files: StoredFiles,
  directory: string,
  run: readonly ChangeSegment[],
): Promise<void> {
  const read = async (piece: ChangeSegment): Promise<StoredSegment> => {
    const path = pathIn(directory, piece.name)
    const bytes = await readWhole(files, path, maxSegmentBytes)
    if (sha256Of(bytes).startsWith(piece.digest)) return { piece, bytes }
    throw new DamagedSegment(files, path, 'it was modified after it was written')
  }
  let [batch, size]: [StoredSegment[], number] = [[], 0]
  const flush = async (): Promise<void> => {
    const pieces = batch.map(({ piece }) => piece)
    const end = pieces.toSorted((a, b) => a.last - b.last || a.wholeMs - b.wholeMs).at(-1)
    if (end && pieces.length > 1) {
      const entries = Object.fromEntries(batch.map(({ piece, bytes }) => [piece.name, bytes]))
      const bytes = Buffer.from(zipSync(entries, { level: 0, mtime: '2000-01-01' }))
      const name = `${segmentName({ ...end, first: pieces[0]?.first ?? end.first }, bytes)}.zip`
      await files.put(pathIn(directory, name), bytes)
      await read({ ...end, name, digest: sha256Of(bytes) })
      await files.remove(directory, Object.keys(entries))
    }
    ;[batch, size] = [[], 0]
  }
  for await (const one of inOrder(run, 4, read)) {
    if (size + one.bytes.length > mostBytes) await flush()
    batch.push(one)
    size += one.bytes.length
  }
  await flush()
}
