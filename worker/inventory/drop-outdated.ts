import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { keepRepeating, reporter } from '../repeat.ts'
import { clustersWithPending, findDoubt } from './doubts.ts'
import { type InventoryFiles, loadInventoryFiles } from './inventory.ts'
import { joinInventory } from './kept.ts'
import { inventoryLog } from './log.ts'
import type { SharingOptions } from './shared.ts'

export interface DroppingOptions extends Pick<SharingOptions, 'inventory' | 'archive' | 'say'> {
  /** True if a run holds the cluster's lock. Its members and its inventory can then differ for a while. */
  readonly isLocked: (cluster: string) => Promise<boolean>
}

/**
 * Returns a function that drops the stored inventory changes that the members show to be reversed. Once the members
 * have confirmed all changes, they are not asked again until the files or the changes differ.
 */
export function outdatedChangeDropper({ inventory: path, archive, say, isLocked }: DroppingOptions) {
  const log = inventoryLog(archive, path)
  const report = reporter(say)
  let settled: { readonly kept: readonly KeptChange[]; readonly files: InventoryFiles } | undefined
  return async (signal?: AbortSignal): Promise<void> => {
    const kept = await log.read()
    if (kept.length === 0) return
    const files = await loadInventoryFiles(path)
    if (settled?.kept === kept && settled.files === files) return
    const current = await joinInventory(files, kept)
    /** Returns false if the cluster must be checked again. */
    const settle = async (cluster: string): Promise<boolean> => {
      if (files.inventory.clusters[cluster]?.kind !== undefined) return true
      if (await isLocked(cluster)) return false
      const doubt = await findDoubt(current, cluster, signal)
      if (!doubt?.isContradicted) return doubt === undefined
      // A run may have started, or even finished, while the members were being asked.
      if ((await isLocked(cluster)) || (await log.read()) !== kept) return false
      const { message, remedy, outdated } = doubt
      if (outdated.length === 0) report(cluster, `${message} ${remedy}`)
      else {
        const changes = outdated.map(({ n }) => n)
        await log.add({ kind: 'forgotten', changes, by: 'a worker', at: new Date().toISOString() })
        say(`${message} Dropped: ${outdated.map(({ says, run }) => `${says} (${run})`).join(', ')}.`)
      }
      return false
    }
    if ((await Promise.all(clustersWithPending(current).map(settle))).every(Boolean))
      settled = { kept, files }
  }
}

export const keepDroppingOutdated = (options: DroppingOptions) =>
  keepRepeating(15_000, outdatedChangeDropper(options), (why) =>
    options.say(`Cannot compare the stored inventory changes with the members: ${why}`),
  )
