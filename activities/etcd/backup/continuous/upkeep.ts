import type { ContinuousBackup } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../../common/failure.ts'
import type { CheckingContext } from '../snapshots/checks.ts'
import { type DestinationContext, filesAt, type StoredFiles } from '../snapshots/files.ts'
import { findBackups, knownDefect } from '../snapshots/store.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import { Lineage } from '../snapshots/timeline.ts'
import { dueForMerging, mergeSegments } from './archive.ts'
import {
  type Chain,
  chainDestinations,
  listChains,
  listSegments,
  begunMs,
  mayContinue,
  recordIfDamaged,
  revisionOf,
} from './chain.ts'
import { collect } from '../../../common/in-order.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'
import { parseSpanName, type ChangeSegment } from './piece.ts'

const pruneEveryMs = 3_600_000

/** Merges and prunes the changes in one backup destination. */
export class Upkeep {
  #prunedMs = -Infinity
  /** For each chain, the revision up to which nothing is left to merge. */
  readonly #merged = new Map<string, number>()

  /** `present` is the chain currently being written. */
  async run(
    context: CheckingContext,
    cluster: Cluster,
    place: BackupLocation,
    present: Chain,
    { keepMs }: Pick<ContinuousBackup, 'keepMs'>,
    nowMs = Date.now(),
  ) {
    const files = filesAt(context, cluster.name, place.host)
    const merge = (chain: Chain) =>
      this.#merge(files, chain, nowMs, (error) => recordIfDamaged(context, cluster.name, place.host, error))
    await merge(present)
    if (performance.now() - this.#prunedMs < pruneEveryMs) return
    // The changes in one destination may build on a snapshot in another.
    const found = await findBackups(context, cluster.name, chainDestinations(cluster))
    if (found.unknown.length > 0) throw new ActionError(found.unknown.join(' '))
    const records = found.timelines.map(({ timeline }) => timeline)
    const lineage = new Lineage(records, present.clusterId)
    const snapshots = found.backups
      .filter((backup) => knownDefect(backup) === '')
      .map(({ manifest }) => manifest)
    await pruneChains(context, cluster, place, { snapshots, lineage, sinceMs: nowMs - keepMs })
    for (const chain of ownChains(await listChains(files, place, cluster.name), lineage)) await merge(chain)
    this.#prunedMs = performance.now()
  }

  /** Merges the segments that are due. A failed merge does not block the later ones. */
  async #merge(
    files: StoredFiles,
    { directory }: Chain,
    nowMs: number,
    onError: (error: unknown) => Promise<void>,
  ): Promise<void> {
    const pieces = await listSegments(files, directory, this.#merged.get(directory) ?? 0)
    const errors: unknown[] = []
    for (const run of dueForMerging(pieces, nowMs)) {
      await mergeSegments(files, directory, run).catch((error: unknown) => errors.push(error))
      if (errors.length === 0) this.#merged.set(directory, run.at(-1)?.last ?? 0)
      if (errors.length === 3) break
    }
    for (const error of errors) await onError(error)
    if (errors.length > 0) throw errors[0]
  }
}

/** Returns the chains known to belong to a lineage, oldest first. */
const ownChains = (chains: readonly Chain[], { eras }: Lineage): readonly Chain[] =>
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
    const next = chains[at + 1]
    const nextMs = next?.startMs ?? Infinity
    if (next && (await hasLostWrites(files, chain, next, lineage))) continue
    const own = snapshots
      .filter((one) => mayContinue(chain, one) && begunMs(one) < nextMs)
      .toSorted((a, b) => a.revision - b.revision)
    const needed = own.findLast((one) => begunMs(one) <= sinceMs) ?? own[0]
    const before = nextMs < sinceMs ? Infinity : needed && revisionOf(needed)
    if (before === undefined) continue
    const isKept = ({ last, wholeMs }: ChangeSegment) => last >= before || wholeMs >= sinceMs
    const listed = await listSegments(files, chain.directory, 0, ({ last }) => last >= before)
    // A label that a later one contradicts does not keep a segment.
    const old = listed
      .slice(0, listed.findLastIndex((piece) => !isKept(piece)) + 1)
      .filter(({ last }) => last < before)
      .map((piece) => piece.name)
    const spans = await collect(files.list(chain.directory, 's'))
    const limitMs = before === Infinity || !needed ? sinceMs : Math.min(sinceMs, begunMs(needed))
    for (const names of [old, spans.filter((file) => (parseSpanName(file)?.untilMs ?? Infinity) < limitMs)])
      if (names.length > 0) await files.remove(chain.directory, names)
  }
}

/** True if the cluster went back behind the end of a chain, and no restore or accepted loss has been recorded since. */
async function hasLostWrites(files: StoredFiles, chain: Chain, next: Chain, { eras }: Lineage) {
  if (chain.clusterId !== next.clusterId) return false
  const [later] = await listSegments(files, chain.directory, next.from + 1, () => true)
  return later !== undefined && later.wholeMs < next.startMs && later.wholeMs >= (eras[0]?.fromMs ?? 0)
}
