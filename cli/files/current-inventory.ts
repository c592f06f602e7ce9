import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { readCurrentInventory, requireAgreement } from '../../worker/inventory/kept.ts'
import { formerKeys } from '../../worker/inventory/keys.ts'
import { hasRecord, type RecordChoice, withRecord } from '../record.ts'

export type SeenInventory =
  /** `pending` are the changes that the files lack. */
  | { readonly inventory: Inventory; readonly pending: readonly KeptChange[] }
  /** The files alone, because the record does not answer. */
  | { readonly inventory: Inventory; readonly unknown: string }

/**
 * Returns an inventory as the workers see it. On a machine that has no record and names none, that is the files. Throws
 * `InputError` if they are invalid, or in conflict with the record.
 */
export async function seeInventory(path: string, choice: RecordChoice): Promise<SeenInventory> {
  const inventory = await loadInventory(path)
  if (!hasRecord(choice)) return { inventory, pending: [] }
  try {
    const now = await withRecord(choice, (record) => readCurrentInventory(path, record))
    return { inventory: formerKeys()(requireAgreement(now), now.all), pending: now.pending }
  } catch (error) {
    if (!(error instanceof Error) || error.name === 'InputError') throw error
    return { inventory, unknown: error.message }
  }
}

/** For checks of names. Undefined leaves them to the worker. */
export async function inventoryIfKnown(
  path: string,
  environment: NodeJS.ProcessEnv,
): Promise<Inventory | undefined> {
  const seen = await seeInventory(path, { environment })
  return 'unknown' in seen ? undefined : seen.inventory
}
