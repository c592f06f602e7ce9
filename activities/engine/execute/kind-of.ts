import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { Environment } from '../action/environment.ts'
import type { ClusterKind } from '../action/kind.ts'
import { InputError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { defaultKind } from '../../../dsl/systems.ts'

/** Returns the kind of a cluster. Throws `InputError` for an unknown cluster or kind. */
export function kindOf(
  { kinds }: Pick<Environment, 'kinds'>,
  inventory: Inventory,
  name: string,
): ClusterKind {
  const { kind = defaultKind } = clusterNamed(inventory, name)
  const found = kinds().get(kind)?.()
  if (found) return found
  const known = [...kinds().keys()].join(', ')
  throw new InputError(
    `${name} has kind ${kind}, which is unknown to this worker. Known kinds: ${known}. Add the file that defines the kind to QUORATE_ACTIONS.`,
  )
}
