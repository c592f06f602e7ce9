import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { filesAt, type PlaceContext } from '../backup/files.ts'
import { BrokenChain, chainPlaces, changesUpTo, revisionOf } from './chain.ts'
import type { PieceContent } from './piece.ts'
import { latest, listAfter, type RestorePoint } from './point.ts'

/**
 * Yields the changes between the snapshot of a state and that state. After a fault it goes on in another place, and
 * `onFault` gets the state with that problem. If no place has a sound piece, it throws, or with `orEarlier` ends there.
 */
export async function* changesOf(
  context: PlaceContext,
  cluster: Cluster,
  point: RestorePoint,
  { orEarlier = false, onFault }: { orEarlier?: boolean; onFault?: (reached: RestorePoint) => void } = {},
): AsyncGenerator<PieceContent> {
  if (point.changesPath === '') return
  const base = { ...point, revision: point.snapshotRevision, endedAt: point.takenAt }
  const others = chainPlaces(cluster).filter(
    ({ host, directory }) => host !== point.changesHost || !point.changesPath.startsWith(directory),
  )
  let [after, wholeMs] = [revisionOf(base), Date.parse(point.takenAt)]
  let fault: ActionError | undefined
  for (const place of [undefined, ...others])
    try {
      const directory = place
        ? (await listAfter(context, cluster, place, base, latest))?.reading.directory
        : point.changesPath
      if (directory === undefined) continue
      const files = filesAt(context, cluster.name, place?.host ?? point.changesHost)
      for await (const content of changesUpTo({ cluster, files, directory, after }, point.revision)) {
        ;[after, wholeMs] = [content.revisions.at(-1)?.revision ?? after, Math.max(wholeMs, content.wholeMs)]
        yield content
      }
      return fault && onFault?.({ ...point, problems: [...point.problems, fault.message] })
    } catch (error) {
      if (!(error instanceof ActionError)) throw error
      fault ??= error
    }
  if (!orEarlier || !(fault instanceof BrokenChain)) throw fault
  onFault?.(earlierPoint(point, after, wholeMs, fault.message))
}

/** Returns a state as far as its changes could be applied. */
export function earlierPoint(
  point: RestorePoint,
  revision: number,
  wholeMs: number,
  why: string,
): RestorePoint {
  if (revision >= point.revision) return point
  const wholeUntil = new Date(wholeMs).toISOString()
  const text = `The snapshot ${point.host}:${point.path}, taken at ${point.takenAt}, with the changes up to the revision ${revision}. The data is whole up to ${wholeUntil}. ${why}`
  return { ...point, revision, wholeUntil, text, problems: [...point.problems, why] }
}
