import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import { type Flags, UsageError } from '../command.ts'
import { inventoryFile } from './inventory-file.ts'
import { setting } from '../setting.ts'

/** Reads the policy and the inventory that its rules select from. Throws `UsageError` and `InputError`. */
export async function readRules(
  environment: NodeJS.ProcessEnv,
  flags?: Flags,
): Promise<{ readonly policy: Policy; readonly inventory: Inventory }> {
  const { loadPolicy } = await import('../../worker/settings/policy.ts')
  const { seeInventory } = await import('./current-inventory.ts')
  const policy = await loadPolicy(flags?.text('policy') ?? setting(environment, 'QUORATE_POLICY'))
  if (policy === undefined)
    throw new UsageError(
      'QUORATE_POLICY is not set, so everything is allowed. Generate a policy with `quorate policy init`.',
    )
  const { inventory } = await seeInventory(inventoryFile(flags?.text('inventory'), environment), {
    environment,
  })
  return { policy, inventory }
}
