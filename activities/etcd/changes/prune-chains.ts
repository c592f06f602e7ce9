import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { filesAt, type PlaceContext } from '../backup/files.ts'
import type { BackupManifest } from '../backup/manifest.ts'
import type { BackupPlace } from '../backup/store.ts'
import { begunMs, listChains, listPieces, mayContinue, revisionOf } from './chain.ts'

/**
 * Removes the changes from before `sinceMs`, except those that a later state needs: the ones after the last snapshot before
 * that time. The newest chain always keeps the changes after its newest snapshot.
 */
export async function pruneChains(
  context: PlaceContext,
  { name }: Pick<Cluster, 'name'>,
  place: BackupPlace,
  { snapshots, sinceMs }: { readonly snapshots: readonly BackupManifest[]; readonly sinceMs: number },
): Promise<void> {
  const files = filesAt(context, name, place.host)
  const chains = await listChains(files, place, name)
  for (const [at, chain] of chains.entries()) {
    const nextMs = chains[at + 1]?.startMs ?? Infinity
    const own = snapshots
      .filter((one) => mayContinue(chain, one) && begunMs(one) < nextMs)
      .toSorted((a, b) => begunMs(a) - begunMs(b))
    const needed = own.findLast((one) => begunMs(one) <= sinceMs) ?? own[0]
    const before = nextMs < sinceMs ? Infinity : needed && revisionOf(needed)
    if (before === undefined) continue
    const listed = await listPieces(
      files,
      chain.directory,
      0,
      ({ last, wholeMs }) => last >= before || wholeMs >= sinceMs,
    )
    const old = listed
      .filter(({ last, wholeMs }) => last < before && wholeMs < sinceMs)
      .map((piece) => piece.name)
    if (old.length > 0) await files.remove(chain.directory, old)
  }
}
