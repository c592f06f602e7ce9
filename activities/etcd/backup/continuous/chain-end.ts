import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import { type DestinationContext, filesAt } from '../snapshots/files.ts'
import { type Backups, findBackups } from '../snapshots/store.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import { unencryptedBuckets } from '../snapshots/unencrypted.ts'
import { chainDestinations, listChains, listSegments, mayContinue, revisionOf } from './chain.ts'
import { type ChainEnd, idleEveryMs } from './follow.ts'

type ChainScope = { readonly cluster: Cluster; readonly context: DestinationContext }

/**
 * Finds the end of the stored chain. Lists from the newest snapshot if possible, because a chain has one segment per
 * second.
 */
export async function readChainEnd(
  { cluster, context }: ChainScope,
  place: BackupLocation,
  clusterId: string,
  found?: Backups,
): Promise<ChainEnd | undefined> {
  const files = filesAt(context, cluster.name, place.host)
  const chain = (await listChains(files, place, cluster.name)).findLast((one) => one.clusterId === clusterId)
  if (chain === undefined) return undefined
  const { backups } = found ?? (await findBackups(context, cluster.name, [place]))
  const newest = backups.find(({ manifest }) => mayContinue(chain, manifest))?.manifest
  const late = newest ? await listSegments(files, chain.directory, revisionOf(newest)) : []
  const pieces = late.length > 0 ? late : await listSegments(files, chain.directory, 0)
  const last = pieces.toSorted((a, b) => a.last - b.last || a.wholeMs - b.wholeMs).at(-1)
  return last && { chain, last: last.last, wholeMs: last.wholeMs, mark: last.mark }
}

/** Allows for the write of a segment, and for the clocks of different workers. */
const graceMs = 10_000

/** Returns the destinations whose continuous backup is over a minute behind. `until` is "" if one has no changes. */
export async function findLagging(scope: ChainScope, found: Backups, clusterId: string) {
  const { continuous } = scope.cluster.backup ?? {}
  if (!continuous) return { lagging: [], unknown: [] }
  const dueMs = Date.now() - idleEveryMs - continuous.storeEveryMs - graceMs
  const { withheld } = unencryptedBuckets(scope.cluster, found)
  const places = chainDestinations(scope.cluster).filter(
    ({ host, readOnly }) => !readOnly && !found.silent.includes(host) && !withheld.includes(host),
  )
  const ends = await Promise.all(
    places.map(async (place) => ({
      place,
      ...(await attempt(() => readChainEnd(scope, place, clusterId, found))),
    })),
  )
  return {
    unknown: ends.flatMap((end) => ('why' in end ? `Could not check the continuous backup: ${end.why}` : [])),
    lagging: ends.flatMap((end) => {
      if ('why' in end || (end.value?.wholeMs ?? 0) >= dueMs) return []
      return {
        destination: end.place.host,
        until: end.value ? new Date(end.value.wholeMs).toISOString() : '',
      }
    }),
  }
}
