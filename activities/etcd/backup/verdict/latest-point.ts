import type { Cluster, Inventory } from '../../../../dsl/inventory/inventory.ts'
import { begunMs, revisionOf, segmentsReach } from '../continuous/chain.ts'
import { chainsAfter, type Holdings } from '../continuous/holdings.ts'
import { believed } from '../continuous/time-order.ts'
import type { ClusterTime } from '../snapshots/clock.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'

/** The verdict's inputs other than the backups. */
export interface Circumstances {
  readonly cluster: Cluster
  readonly hosts: Inventory['hosts']
  readonly now: ClusterTime
  /** False if no writes are possible, in which case a continuous backup cannot lag. */
  readonly isServing: boolean
  /** Why the inventory's identity cannot decrypt the backups for a list of recipients, by the joined list. */
  readonly undecryptable: ReadonlyMap<string, string>
  /** The findings of an inspection that block a recovery. */
  readonly obstacles?: readonly string[]
}

export type LatestPoint = ReturnType<typeof latestAfter>

/** Follows the changes after a snapshot. Destinations can fill each other's gaps. */
export function latestAfter(
  snapshot: BackupManifest,
  { chains, lineage }: Holdings,
  { cluster, now }: Circumstances,
) {
  const isOwn = lineage.ownershipOf(snapshot) === 'own'
  // A restore has undone the revisions after the one at which it branched off.
  const last = (isOwn ? lineage.history.get(lineage.timelineOf(snapshot)) : undefined) ?? Infinity
  const own = chainsAfter(chains, snapshot, now.ms - (cluster.backup?.continuous?.keepMs ?? 0))
  const pieces = own.flatMap((one) => one.pieces).toSorted((a, b) => a.first - b.first)
  const after = revisionOf(snapshot)
  const revision = Math.min(last, segmentsReach(pieces, after, now.ms).revision)
  const { wholeMs } = segmentsReach(
    pieces.filter((one) => one.last <= revision),
    after,
    now.ms,
  )
  const stored = own.flatMap((one) => [...one.pieces, ...one.damaged])
  const timeline = lineage.timelineOf(snapshot)
  const unmatched = chains
    .filter(
      ({ clusterId, startMs, from }) =>
        own.length === 0 && from <= after && lineage.timelineAt(clusterId, startMs) === timeline,
    )
    .flatMap((one) => one.pieces.at(-1)?.last ?? [])
  return {
    /** The last revision of the changes whose times do not fit the snapshot's. */
    unmatched: Math.min(last, Math.max(0, ...unmatched)),
    chains: own,
    revision: revision > after ? revision : snapshot.revision,
    untilMs: Math.max(wholeMs, believed(begunMs(snapshot), now.ms)),
    /** True if later changes were stored, but no destination leads to them. */
    isCutShort: revision < last && stored.some((one) => one.last > revision),
  }
}
