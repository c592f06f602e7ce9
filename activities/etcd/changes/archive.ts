import { unzipSync, zipSync } from 'fflate'
import { ActionError } from '../../common/failure.ts'
import { inOrder } from '../../common/in-order.ts'
import { pathIn, readWhole, sha256Of, type StoredFiles } from '../backup/files.ts'
import { byBeginning, type ChangePiece, mostPieceBytes, pieceName, pieceNamed } from './piece.ts'

/** An archive is a zip file of pieces as they were stored, so that merging needs no key to decrypt them. */

export interface StoredPiece {
  readonly piece: ChangePiece
  readonly bytes: Buffer
}

/** Leaves out the files that an archive stands for: object lock or a crash keeps them. They are sorted `byBeginning`. Pure. */
export function uncovered(pieces: readonly ChangePiece[]): readonly ChangePiece[] {
  let cover: ChangePiece | undefined
  return pieces.filter((piece) => {
    if (cover && piece.last <= cover.last && piece.wholeMs <= cover.wholeMs) return false
    if (piece.isArchive) cover = piece
    return true
  })
}

/** Returns the pieces in an archive, or why it is damaged. */
export function openArchive({ piece: archive, bytes }: StoredPiece): readonly StoredPiece[] | string {
  if (!sha256Of(bytes).startsWith(archive.digest)) return 'it has changed since it was written'
  try {
    const entries = Object.entries(unzipSync(bytes, { filter: ({ compression }) => compression === 0 }))
    return entries
      .flatMap(([name, content]) => {
        const piece = pieceNamed(name)
        return piece ? { piece, bytes: Buffer.from(content.buffer, content.byteOffset, content.length) } : []
      })
      .toSorted((a, b) => byBeginning(a.piece, b.piece))
  } catch {
    return 'its content cannot be read'
  }
}

/** Fewer pieces wait for more, or for this age. */
const [leastPieces, longestWaitMs] = [200, 3_600_000]
const [mostPieces, mostBytes] = [1000, 32 * 2 ** 20]

/** Returns the runs of pieces that are due to be merged. None has a hole. Pure. */
export function dueForMerging(
  pieces: readonly ChangePiece[],
  nowMs: number,
): readonly (readonly ChangePiece[])[] {
  const runs: ChangePiece[][] = [[]]
  let reached = Infinity
  for (const piece of uncovered(pieces)) {
    if (piece.isArchive || piece.first > reached + 1 || runs.at(-1)?.length === mostPieces) runs.push([])
    if (!piece.isArchive) runs.at(-1)?.push(piece)
    reached = runs.at(-1)?.[1] ? Math.max(reached, piece.last) : piece.last
  }
  return runs.filter(
    ([first, ...others]) =>
      first && others.length > 0 && (others.length >= leastPieces || nowMs - first.wholeMs > longestWaitMs),
  )
}

/** Replaces a run of pieces with archives. A piece is removed only after its archive was read back. */
export async function mergePieces(
  files: StoredFiles,
  directory: string,
  run: readonly ChangePiece[],
): Promise<void> {
  const read = async (piece: ChangePiece): Promise<StoredPiece> => {
    const path = pathIn(directory, piece.name)
    const bytes = await readWhole(files, path, mostPieceBytes)
    if (sha256Of(bytes).startsWith(piece.digest)) return { piece, bytes }
    throw new ActionError(`${files.label(path)} is damaged: it has changed since it was written.`)
  }
  let [batch, size]: [StoredPiece[], number] = [[], 0]
  const flush = async (): Promise<void> => {
    const pieces = batch.map(({ piece }) => piece)
    const end = pieces.toSorted((a, b) => a.last - b.last || a.wholeMs - b.wholeMs).at(-1)
    if (end && pieces.length > 1) {
      const entries = Object.fromEntries(batch.map(({ piece, bytes }) => [piece.name, bytes]))
      const bytes = Buffer.from(zipSync(entries, { level: 0, mtime: '2000-01-01' }))
      const name = `${pieceName({ ...end, first: pieces[0]?.first ?? end.first }, bytes)}.zip`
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
