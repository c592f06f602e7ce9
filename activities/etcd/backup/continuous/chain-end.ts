import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { type DestinationContext, filesAt } from '../snapshots/files.ts'
import { findBackups } from '../snapshots/store.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import { listChains, listSegments, mayContinue, revisionOf } from './chain.ts'
import type { ChainEnd } from './follow.ts'

type ChainScope = { readonly cluster: Cluster; readonly context: DestinationContext }

/**
 * Finds the end of the stored chain. Lists from the newest snapshot if possible, because a chain has one segment per
 * second.
 */
export async function readChainEnd(
  { cluster, context }: ChainScope,
  place: BackupLocation,
  clusterId: string,
): Promise<ChainEnd | undefined> {
  const files = filesAt(context, cluster.name, place.host)
  const chain = (await listChains(files, place, cluster.name)).findLast((one) => one.clusterId === clusterId)
  if (chain === undefined) return undefined
  const { backups } = await findBackups(context, cluster.name, [place])
  const newest = backups.find(({ manifest }) => mayContinue(chain, manifest))?.manifest
  const late = newest ? await listSegments(files, chain.directory, revisionOf(newest)) : []
  const pieces = late.length > 0 ? late : await listSegments(files, chain.directory, 0)
  const last = pieces.toSorted((a, b) => a.last - b.last || a.wholeMs - b.wholeMs).at(-1)
  return last && { chain, last: last.last, wholeMs: last.wholeMs, mark: last.mark }
}
