import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { Environment } from '../action/environment.ts'
import type { ClusterKind } from '../action/kind.ts'
import { InputError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'

/** Returns the kind of a cluster. Throws `InputError` for an unknown cluster or kind. */
export function kindOf(
  { kinds, system }: Pick<Environment, 'kinds' | 'system'>,
  inventory: Inventory,
  name: string,
): ClusterKind {
  const { kind } = clusterNamed(inventory, name)
  const found = kind === undefined ? system.kind : kinds.get(kind)?.()
  if (found) return found
  const known = [system.name, ...kinds.keys()].join(', ')
  throw new InputError(
    `${name} has kind ${kind}, which is unknown to this worker. Known kinds: ${known}. Add the file that defines the kind to QUORATE_ACTIONS.`,
  )
}
