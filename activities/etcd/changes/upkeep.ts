import type { ContinuousBackup } from '../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { type DestinationContext, filesAt, type StoredFiles } from '../backup/files.ts'
import { type BackupLocation, findBackups } from '../backup/store.ts'
import { Lineage } from '../backup/timeline.ts'
import { dueForMerging, mergeSegments } from './archive.ts'
import { type Chain, chainDestinations, listChains, listSegments } from './chain.ts'
import { ownChains, pruneChains } from './prune-chains.ts'

const pruneEveryMs = 3_600_000

/** Merges and prunes the changes in one backup destination. */
export class Upkeep {
  #prunedMs = 0
  /** For each chain, the revision up to which nothing is left to merge. */
  readonly #merged = new Map<string, number>()

  /** `present` is the chain currently being written. */
  async run(
    context: DestinationContext,
    cluster: Cluster,
    place: BackupLocation,
    present: Chain,
    { keepMs }: Pick<ContinuousBackup, 'keepMs'>,
  ) {
    const files = filesAt(context, cluster.name, place.host)
    await this.#merge(files, present)
    if (Date.now() - this.#prunedMs < pruneEveryMs) return
    // The changes in one destination may build on a snapshot in another.
    const found = await findBackups(context, cluster.name, chainDestinations(cluster))
    if (found.unknown.length > 0) throw new ActionError(found.unknown.join(' '))
    const lineage = new Lineage(
      found.timelines.map(({ timeline }) => timeline),
      present.clusterId,
    )
    const snapshots = found.backups.filter((backup) => backup.present).map(({ manifest }) => manifest)
    await pruneChains(context, cluster, place, { snapshots, lineage, sinceMs: Date.now() - keepMs })
    for (const chain of ownChains(await listChains(files, place, cluster.name), lineage))
      await this.#merge(files, chain)
    this.#prunedMs = Date.now()
  }

  /** Merges the segments that are due. A failed merge does not block the later ones. */
  async #merge(files: StoredFiles, { directory }: Chain): Promise<void> {
    const pieces = await listSegments(files, directory, this.#merged.get(directory) ?? 0)
    const errors: unknown[] = []
    for (const run of dueForMerging(pieces, Date.now())) {
      await mergeSegments(files, directory, run).catch((error: unknown) => errors.push(error))
      if (errors.length === 0) this.#merged.set(directory, run.at(-1)?.last ?? 0)
      if (errors.length === 3) break
    }
    if (errors.length > 0) throw errors[0]
  }
}
