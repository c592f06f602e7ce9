import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { type CurrentInventory, readCurrentInventory, requireAgreement } from '../../worker/inventory/kept.ts'
import { formerKeys } from '../../worker/inventory/keys.ts'
import { hasRecord, type RecordChoice, withRecord } from '../record.ts'

export type EffectiveInventory =
  /** `pending` lists the changes that are missing from the files. */
  | {
      readonly inventory: Inventory
      readonly pending: readonly KeptChange[]
      readonly current?: CurrentInventory
    }
  /** The audit log is unreachable, so the inventory is based on the files only. */
  | { readonly inventory: Inventory; readonly unknown: string }

/**
 * Loads an inventory as the workers see it. If no audit log exists or is configured, only the files are used. Throws
 * `InputError` if the files are invalid or conflict with the audit log.
 */
export async function seeInventory(path: string, choice: RecordChoice): Promise<EffectiveInventory> {
  const inventory = await loadInventory(path)
  if (!hasRecord(choice)) return { inventory, pending: [] }
  try {
    const now = await withRecord(choice, (record) => readCurrentInventory(path, record))
    return { inventory: formerKeys()(requireAgreement(now), now.all), pending: now.pending, current: now }
  } catch (error) {
    if (!(error instanceof Error) || error.name === 'InputError') throw error
    return { inventory, unknown: error.message }
  }
}

/**
 * Loads the inventory for validating names. Returns undefined if the audit log is unreachable, leaving the check to the
 * worker.
 */
export async function inventoryIfKnown(
  path: string,
  environment: NodeJS.ProcessEnv,
): Promise<Inventory | undefined> {
  const seen = await seeInventory(path, { environment })
  return 'unknown' in seen ? undefined : seen.inventory
}
