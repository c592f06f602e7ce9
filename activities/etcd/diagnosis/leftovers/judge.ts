import type { DataDirectory } from '../../access/host/data-directories.ts'
import type { WalEnd } from '../../access/host/wal-end.ts'
import type { LeftEntry } from './read.ts'
import type { HistoryPlace } from '../../backup/history/place.ts'

/** The reasons for keeping a leftover. */
export const reasonsToKeep = {
  'open-run': 'active run may need it',
  'in-use': 'it is in use',
  unhealthy: 'the cluster is not healthy',
  unreadable: 'its data cannot be identified',
  'last-copy': 'it may be the last copy of some writes',
  newest: 'too few newer backups are verified',
  'too-young': 'it is too new',
  'other-kind': 'kind not selected',
} as const

export type ReasonToKeep = keyof typeof reasonsToKeep

export interface LeftoverFacts extends LeftEntry {
  readonly host: string
  /**
   * True if the entry's run may be active. If that run is unknown, this is true when any run with leftovers on the host
   * may be active.
   */
  readonly isOfOpenRun: boolean
  /** For a data directory or its WAL: the contents. */
  readonly holds?: DataDirectory | undefined
  /** The end of that WAL. Only read if it affects the decision. */
  readonly end?: WalEnd | undefined
  /** True unless the log of a directory that `outranks` it was read and has its writes. */
  readonly mayHaveOwnWrites?: boolean
  /** True if the run removed the member while the cluster had quorum, and found no writes that only this member had. */
  readonly wasRemoved: boolean
  /** Its place in the history of the live cluster. Only determined if its IDs are those of the live cluster. */
  readonly place?: HistoryPlace | undefined
}

export interface LiveCluster {
  readonly healthy: boolean
  readonly clusterId: string
  readonly memberIds: readonly string[]
}

/** Returns why an entry must be kept regardless of its age. */
export function whyNeeded(
  one: LeftoverFacts,
  all: readonly LeftoverFacts[],
  live: LiveCluster,
): ReasonToKeep | undefined {
  const { kind, holds } = one
  if (one.isOfOpenRun) return 'open-run'
  if (one.isUsed || holds?.open === 'yes') return 'in-use'
  if (kind !== 'data' && kind !== 'snapshot') return undefined
  if (!live.healthy) return 'unhealthy'
  if (kind === 'snapshot' || one.isScratch || holds?.empty === true) return undefined
  if (holds?.partial || holds?.open !== 'no') return 'unreadable'
  if (one.isIncomplete) return undefined
  if (holds.identity === undefined) return 'unreadable'
  if (isContinued(one, live))
    return ['same', 'behind', undefined].includes(one.place) ? undefined : 'last-copy'
  return !one.mayHaveOwnWrites && all.some((other) => outranks(other, one)) ? undefined : 'last-copy'
}

/**
 * Checks whether `one` can make `other` redundant: in one history, the more up-to-date log contains every
 * committed entry of the other. Source: the Raft paper, section 5.4. A forced recovery forks a cluster but keeps its ID, so only logs from the same
 * member or the same run are compared.
 */
export function outranks(one: LeftoverFacts, other: LeftoverFacts): boolean {
  const [mine, theirs] = [one.holds?.identity, other.holds?.identity]
  if (!one.end || !other.end || one.isIncomplete || !mine || mine.clusterId !== theirs?.clusterId)
    return false
  if (one.run !== other.run && mine.memberId !== theirs.memberId) return false
  const ahead = one.end.term - other.end.term || one.end.index - other.end.index
  return ahead === 0 ? `${one.host}:${one.holds?.path}` < `${other.host}:${other.holds?.path}` : ahead > 0
}

/** True if the IDs suggest that the live cluster's history continues from this data. */
export const isContinued = (
  { holds, wasRemoved }: Pick<LeftoverFacts, 'holds' | 'wasRemoved'>,
  live: LiveCluster,
): boolean =>
  holds?.identity?.clusterId === live.clusterId &&
  (wasRemoved || live.memberIds.includes(holds.identity.memberId))
