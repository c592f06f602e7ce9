import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { collect } from '../../common/in-order.ts'
import { filesAt, type DestinationContext } from '../backup/files.ts'
import type { BackupManifest } from '../backup/manifest.ts'
import type { BackupLocation } from '../backup/store.ts'
import type { Lineage } from '../backup/timeline.ts'
import { untimedNamed } from './piece.ts'
import { begunMs, type Chain, listChains, listSegments, mayContinue, revisionOf } from './chain.ts'

/** Returns the chains known to belong to a lineage, oldest first. */
export const ownChains = (chains: readonly Chain[], { eras }: Lineage): readonly Chain[] =>
  chains.filter(({ clusterId, startMs }) =>
    eras.some((era) => era.isProven && era.clusterId === clusterId && startMs < era.untilMs),
  )

interface Retention {
  readonly snapshots: readonly BackupManifest[]
  readonly lineage: Lineage
  readonly sinceMs: number
}

/**
 * Removes changes older than `sinceMs`. Keeps the changes since the last snapshot before that time, because later
 * restore points need them. The newest chain always retains the changes after its newest snapshot.
 */
export async function pruneChains(
  context: DestinationContext,
  { name }: Pick<Cluster, 'name'>,
  place: BackupLocation,
  { snapshots, lineage, sinceMs }: Retention,
): Promise<void> {
  const files = filesAt(context, name, place.host)
  const chains = ownChains(await listChains(files, place, name), lineage)
  for (const [at, chain] of chains.entries()) {
    const nextMs = chains[at + 1]?.startMs ?? Infinity
    const own = snapshots
      .filter((one) => mayContinue(chain, one) && begunMs(one) < nextMs)
      .toSorted((a, b) => begunMs(a) - begunMs(b))
    const needed = own.findLast((one) => begunMs(one) <= sinceMs) ?? own[0]
    const before = nextMs < sinceMs ? Infinity : needed && revisionOf(needed)
    if (before === undefined) continue
    const listed = await listSegments(
      files,
      chain.directory,
      0,
      ({ last, wholeMs }) => last >= before || wholeMs >= sinceMs,
    )
    const old = listed
      .filter(({ last, wholeMs }) => last < before && wholeMs < sinceMs)
      .map((piece) => piece.name)
    const spans = await collect(files.list(chain.directory, 'u'))
    const limitMs = before === Infinity || !needed ? sinceMs : Math.min(sinceMs, begunMs(needed))
    for (const names of [old, spans.filter((file) => (untimedNamed(file)?.untilMs ?? Infinity) < limitMs)])
      if (names.length > 0) await files.remove(chain.directory, names)
  }
}
