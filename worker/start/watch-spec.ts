import type { Action } from '../../activities/engine/action/action.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { WatchSpec } from '../../dsl/inventory/watched-members.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'

/** Returns what a run needs to notice a member that a custom change has stopped. Empty if it cannot reach any. */
export function watchSpecOf(
  { program, lock }: Pick<LoadedRun, 'program' | 'lock'>,
  { clusters }: Pick<Inventory, 'clusters'>,
  catalogue: ReadonlyMap<string, Action>,
): Pick<LoadedRun, 'watch'> {
  const roles = Object.keys(program.actions).flatMap((name) => {
    const role = roleOf(catalogue.get(name))
    return role === undefined ? [] : [[name, role] as const]
  })
  if (!roles.some(([, role]) => role === 'custom')) return {}
  const actions = Object.fromEntries(roles)
  if (program.cluster !== undefined) return { watch: { actions } }
  const ofMembers = new Set(lock?.clusters?.flatMap((name) => Object.values(clusters[name]?.members ?? {})))
  const hosts = lock?.hosts?.filter((host) => ofMembers.has(host)) ?? []
  return hosts.length === 0 ? {} : { watch: { actions, hosts } }
}

function roleOf(action: Action | undefined): WatchSpec['actions'][string] | undefined {
  if (action === undefined || action.effect === 'read') return undefined
  if (action.mayDisrupt) return 'custom'
  if (action.service === 'starts') return 'starts'
  // A custom action without `mayDisrupt` declares an outage or a data loss.
  return action.effect !== 'change' || action.service !== undefined || action.ofUser ? 'declared' : undefined
}
