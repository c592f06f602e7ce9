import { type Flags, UsageError, setting } from '../command.ts'
import { inventoryFile } from './inventory-file.ts'

/** Reads the policy and the inventory that its rules select from. Throws `UsageError` and `InputError`. */
export async function readRules(environment: NodeJS.ProcessEnv, flags?: Flags) {
  const { loadPolicy } = await import('../../worker/settings/policy.ts')
  const { seeInventory } = await import('./current-inventory.ts')
  const policy = await loadPolicy(flags?.text('policy') ?? setting(environment, 'QUORATE_POLICY'))
  if (policy === undefined)
    throw new UsageError('QUORATE_POLICY is not set. Generate a policy with `quorate policy init`.')
  const file = inventoryFile(flags?.text('inventory'), environment)
  const { inventory } = await seeInventory(file, { environment })
  return { policy, inventory }
}
