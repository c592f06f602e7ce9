import type { LogComparison } from './compare-logs.ts'

/** Where a copy of a cluster's data stands, relative to the data that is served. */
export const historyPlaces = ['same', 'behind', 'ahead', 'diverged', 'unknown'] as const
export type HistoryPlace = (typeof historyPlaces)[number]

/** A state of the data. Omitted fields are unknown. */
export interface HistoryPoint {
  readonly clusterId: string
  readonly revision?: number | undefined
  readonly term?: number | undefined
}

/** What is known about a member's data, a directory that was moved aside, a backup or a recorded observation. */
export interface CopyEvidence extends HistoryPoint {
  /** Its hash, compared with that of the served data at the same revision. */
  readonly hash?: 'same' | 'different' | undefined
  /** Its committed entries, compared with the log of the served data. */
  readonly log?: LogComparison | undefined
  /** The error, if that comparison failed. */
  readonly unread?: string | undefined
  /** True if the cluster was later seen at a lower revision or term. */
  readonly wasUndone?: boolean | undefined
}

/**
 * Places a copy in the history of the served data, which must have been read after the copy. `isInDoubt` means that the
 * cluster is known to have lost other writes. Otherwise, a copy is behind unless there is evidence against that,
 * or the evidence could not be read.
 *
 * Equal IDs prove nothing, because members that start empty derive the same IDs from their configuration again.
 * Source: etcd 3.6, `computeMemberID` and `genID` in server/etcdserver/api/membership.
 */
export function positionInHistory(copy: CopyEvidence, served: HistoryPoint, isInDoubt = false): HistoryPlace {
  const { log, hash } = copy
  const contained = copy.revision !== undefined && copy.revision === served.revision ? 'same' : 'behind'
  if (hash === 'same') return contained
  if (copy.clusterId !== served.clusterId) return 'diverged'
  if (log?.mayHaveWrites) return log.conflicts ? 'diverged' : 'ahead'
  if (exceeds(copy.revision, served.revision)) return 'ahead'
  if (hash === 'different' || copy.wasUndone) return 'diverged'
  if (log) return contained
  if (exceeds(copy.term, served.term)) return 'diverged'
  return isInDoubt || copy.unread ? 'unknown' : contained
}

/** True if both numbers are known and the first is greater. */
export const exceeds = (one = -Infinity, other = Infinity): boolean => one > other

/** True if a copy has writes that the served data lacks. */
export const hasOwnWrites = ({ place }: { readonly place: HistoryPlace }): boolean =>
  place === 'ahead' || place === 'diverged'
