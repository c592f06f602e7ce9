import { InputError } from '../../activities/common/failure.ts'
import type { Archive } from '../../audit/record/archive.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { type KeptTexts, withKeptChanges } from '../../dsl/inventory/kept-texts.ts'
import { type InventoryFiles, loadInventoryFiles, parseInventory } from './inventory.ts'
import { inventoryLog } from './log.ts'

/** An inventory with the changes that the record keeps for it. */
export interface CurrentInventory extends KeptTexts {
  readonly files: InventoryFiles
  /** Undefined if there are conflicts. */
  readonly inventory: Inventory | undefined
}

/** Reads an inventory and its changes once, for a command. Throws `InputError` for invalid files, and `StoreError`. */
export async function readCurrentInventory(path: string, record: Archive): Promise<CurrentInventory> {
  const kept = await inventoryLog(async () => record, path).read()
  return joinInventory(await loadInventoryFiles(path), kept)
}

/** `before` saves the parsing if the texts are the same. */
export async function joinInventory(
  files: InventoryFiles,
  kept: readonly KeptChange[],
  before?: CurrentInventory,
): Promise<CurrentInventory> {
  const joined = withKeptChanges(files.texts, kept)
  const { texts, conflicts, pending } = joined
  if (conflicts.length > 0) return { ...joined, files, inventory: undefined }
  if (texts.every((one, at) => one === files.texts[at]))
    return { ...joined, files, inventory: files.inventory }
  const isSame = before?.files === files && texts.every((one, at) => one.text === before.texts[at]?.text)
  if (isSame && before.inventory)
    return { ...joined, files, texts: before.texts, inventory: before.inventory }
  try {
    return {
      ...joined,
      files,
      inventory: await parseInventory(files.inventory.file, files.isDirectory, texts),
    }
  } catch (error) {
    if (!(error instanceof InputError)) throw error
    const made = pending.map(({ cluster, run, says }, at) => ({
      cluster,
      message: `The run ${run} noted that ${says}.${at === pending.length - 1 ? ` With that: ${error.message}` : ''}`,
    }))
    return { ...joined, files, inventory: undefined, conflicts: made }
  }
}

const mostShown = 10

/** Returns the inventory. Throws `InputError` with the way out if the files and the changes are in conflict. */
export function requireAgreement({ inventory, conflicts }: CurrentInventory): Inventory {
  if (inventory !== undefined) return inventory
  const clusters = [...new Set(conflicts.map(({ cluster }) => cluster))]
  throw new InputError(
    [
      'The inventory is in conflict with changes that runs have made.',
      ...conflicts.slice(-mostShown).map(({ message }) => message),
      `If the runs are right, correct the file. If the file is right, drop their changes: \`quorate inventory forget ${clusters.length === 1 ? clusters.join('') : 'CLUSTER'}\`.`,
    ].join('\n'),
  )
}
