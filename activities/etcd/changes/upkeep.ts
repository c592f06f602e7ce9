import type { ContinuousBackup } from '../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { filesAt, type PlaceContext } from '../backup/files.ts'
import { type BackupPlace, findBackups } from '../backup/store.ts'
import { Lineage } from '../backup/timeline.ts'
import { dueForMerging, mergePieces } from './archive.ts'
import { type Chain, chainPlaces, listPieces } from './chain.ts'
import { listOwnChains, pruneChains } from './prune-chains.ts'

const pruneEveryMs = 3_600_000

/** Merges and prunes the changes in one place. */
export class Upkeep {
  #prunedMs = 0
  /** For each chain, the revision up to which nothing is left to merge. */
  readonly #merged = new Map<string, number>()

  /** `present` is the chain that is being written. */
  async run(
    context: PlaceContext,
    cluster: Cluster,
    place: BackupPlace,
    present: Chain,
    { keepMs }: Pick<ContinuousBackup, 'keepMs'>,
  ) {
    await this.#merge(context, cluster, place, present)
    if (Date.now() - this.#prunedMs < pruneEveryMs) return
    // The changes in one place may continue a snapshot in another.
    const found = await findBackups(context, cluster.name, chainPlaces(cluster))
    if (found.unknown.length > 0) throw new ActionError(found.unknown.join(' '))
    const lineage = new Lineage(
      found.timelines.map(({ timeline }) => timeline),
      present.clusterId,
    )
    const snapshots = found.backups.filter((backup) => backup.present).map(({ manifest }) => manifest)
    await pruneChains(context, cluster, place, { snapshots, lineage, sinceMs: Date.now() - keepMs })
    for (const chain of await listOwnChains(context, cluster, place, lineage))
      await this.#merge(context, cluster, place, chain)
    this.#prunedMs = Date.now()
  }

  /** A run that fails does not hold up the later ones. */
  async #merge(
    context: PlaceContext,
    { name }: Cluster,
    place: BackupPlace,
    { directory }: Chain,
  ): Promise<void> {
    const files = filesAt(context, name, place.host)
    const pieces = await listPieces(files, directory, this.#merged.get(directory) ?? 0)
    const errors: unknown[] = []
    for (const run of dueForMerging(pieces, Date.now())) {
      await mergePieces(files, directory, run).catch((error: unknown) => errors.push(error))
      if (errors.length === 0) this.#merged.set(directory, run.at(-1)?.last ?? 0)
      if (errors.length === 3) break
    }
    if (errors.length > 0) throw errors[0]
  }
}
