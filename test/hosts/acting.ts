import { createEnvironment } from '../../activities/environment.ts'
import { clusterNamed } from '../../activities/common/look-up.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Json } from '../../dsl/program/program.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { actionRunner } from '../support/lab-actions.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'

/** Runs actions on a lab's `demo` cluster, without Temporal. */
export interface Acting {
  readonly environment: Environment
  /** Runs an action as a new step of the run with the ID `run`. */
  act(action: string, input?: Readonly<Record<string, Json>>, run?: string): Promise<Json>
  /** Moves a member with the steps of etcd-migrate-node. */
  move(member: string, from: string, to: string): Promise<void>
}

/** `change` is applied to the inventory each time it is read. */
export function actingOn(
  inventoryFile: string,
  change: (inventory: Inventory) => Inventory = (inventory) => inventory,
): Acting {
  const environment = createEnvironment({
    loadInventory: async () => change(await loadInventory(inventoryFile)),
    record: unrecorded,
    ssh: { reconnectMs: 3000 },
  })
  const runAction = actionRunner(environment)
  const act: Acting['act'] = (action, input, run = 'run') => runAction(action, input, { run })
  return {
    environment,
    act,
    async move(member, from, to) {
      const run = `to-${to}`
      await act('service.stop', { host: from }, run)
      await act('service.disable', { host: from }, run)
      await act('dir.copy', { from, to, exact: true }, run)
      await act('dir.setAside', { host: from }, run)
      await act('dir.activate', { host: to }, run)
      await act('etcd.member.update', { member, host: to }, run)
      await act('etcd.config.write', { member, from, host: to }, run)
      await act('service.enable', { host: to }, run)
      await act('service.start', { host: to }, run)
    },
  }
}

/** Returns a copy of the inventory with some fields of the `demo` cluster replaced. */
export function withDemo(
  inventory: Inventory,
  change: (demo: Inventory['clusters'][string]) => Partial<Inventory['clusters'][string]>,
): Inventory {
  const demo = clusterNamed(inventory, 'demo')
  return { ...inventory, clusters: { demo: { ...demo, ...change(demo) } } }
}
