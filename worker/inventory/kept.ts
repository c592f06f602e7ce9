import { InputError } from '../../activities/common/failure.ts'
import type { Archive } from '../../audit/record/archive.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { type KeptTexts, withKeptChanges } from '../../dsl/inventory/kept-texts.ts'
import { type InventoryFiles, loadInventoryFiles, parseInventory } from './inventory.ts'
import { inventoryLog } from './log.ts'

/** An inventory merged with the changes stored for it in the audit log. */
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

/** Merges the stored changes into the files. Reuses `before` to avoid parsing the same text again. */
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
    const inventory = await parseInventory(files.inventory.file, files.isDirectory, texts)
    return { ...joined, files, inventory }
  } catch (error) {
    if (!(error instanceof InputError)) throw error
    const made = pending.map(({ cluster, run, says }, at) => ({
      cluster,
      message: `Run ${run} recorded that ${says}.${at === pending.length - 1 ? ` With this change applied: ${error.message}` : ''}`,
    }))
    return { ...joined, files, inventory: undefined, conflicts: made }
  }
}

const mostShown = 10

/**
 * Returns the inventory. If the files conflict with the stored changes, throws `InputError` explaining how to fix it.
 */
export function requireAgreement({ inventory, conflicts }: CurrentInventory): Inventory {
  if (inventory !== undefined) return inventory
  const clusters = [...new Set(conflicts.map(({ cluster }) => cluster))]
  throw new InputError(
    [
      'The inventory conflicts with changes made by runs.',
      ...conflicts.slice(-mostShown).map(({ message }) => message),
      `If the changes are correct, update the file. If the file is correct, discard the changes: \`quorate inventory forget ${clusters.length === 1 ? clusters.join('') : 'CLUSTER'}\`.`,
    ].join('\n'),
  )
}
