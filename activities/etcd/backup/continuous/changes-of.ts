import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../../common/failure.ts'
import { filesAt } from '../snapshots/files.ts'
import { chainDestinations, readChangesUpTo, recordIfDamaged, revisionOf } from './chain.ts'
import { BrokenChain, type SegmentContent } from './piece.ts'
import { latest, listAfter, type RestorePoint } from './point.ts'
import type { CheckingContext } from '../snapshots/checks.ts'

/**
 * Yields the changes from a restore point's snapshot up to that point. If a segment is missing or damaged, calls
 * `onFault` with the point and the problem, and continues from another destination. If no destination has an intact
 * copy of the segment, throws an error. If `orEarlier` is set, stops at that segment instead of throwing.
 */
export async function* changesOf(
  context: CheckingContext,
  cluster: Cluster,
  point: RestorePoint,
  { orEarlier = false, onFault }: { orEarlier?: boolean; onFault?: (reached: RestorePoint) => void } = {},
): AsyncGenerator<SegmentContent> {
  if (point.changesPath === '') return
  const base = { ...point, revision: point.snapshotRevision, endedAt: point.takenAt }
  const others = chainDestinations(cluster).filter(
    ({ host, directory }) => host !== point.changesHost || !point.changesPath.startsWith(directory),
  )
  let [after, wholeMs] = [revisionOf(base), Date.parse(point.takenAt)]
  let fault: ActionError | undefined
  const places = [undefined, ...others]
  for (let left = places; left.length > 0;) {
    const [[place], before] = [left, after]
    try {
      left = left.slice(1)
      const directory = place
        ? (await listAfter(context, cluster, place, base, latest))?.reading.directory
        : point.changesPath
      if (directory === undefined) continue
      const files = filesAt(context, cluster.name, place?.host ?? point.changesHost)
      for await (const content of readChangesUpTo({ cluster, files, directory, after }, point.revision)) {
        ;[after, wholeMs] = [content.revisions.at(-1)?.revision ?? after, Math.max(wholeMs, content.wholeMs)]
        yield content
      }
      return fault && onFault?.({ ...point, problems: [...point.problems, fault.message] })
    } catch (error) {
      if (!(error instanceof ActionError)) throw error
      fault ??= error
      await recordIfDamaged(context, cluster.name, place?.host ?? point.changesHost, error)
      // A destination that has failed earlier may have what this one lacks.
      if (after > before) left = places.filter((other) => other !== place)
    }
  }
  if (!orEarlier || !(fault instanceof BrokenChain)) throw fault
  onFault?.(earlierPoint(point, after, wholeMs, fault.message))
}

/** Returns the restore point cut back to the last revision that could be applied. */
export function earlierPoint(
  point: RestorePoint,
  revision: number,
  wholeMs: number,
  why: string,
): RestorePoint {
  if (revision >= point.revision) return point
  const wholeUntil = new Date(wholeMs).toISOString()
  const text = `Snapshot ${point.host}:${point.path}, taken at ${point.takenAt}, plus changes up to revision ${revision}. The data is complete up to ${wholeUntil}. ${why}`
  return { ...point, revision, wholeUntil, text, problems: [...point.problems, why] }
}
