import { clusterNamed } from '../../common/look-up.ts'
import { atAddress, type HostScope } from '../../host/ssh/hosts.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import type { ActionContext } from '../action/action.ts'
import type { Environment, ObserverAt } from '../action/environment.ts'
import { kindOf } from './kind-of.ts'
import { defined } from '../../../dsl/util/json.ts'

/** The parts of a context that differ between running an action and planning it. */
export type OwnParts = Omit<ActionContext, 'host' | 'runs' | 'rule' | 'members' | 'diagnose'>

/**
 * Adds the hosts, clusters and recorded runs to a context. `wrap` is applied to each host that the action uses. Returns
 * a function that creates the context, because each part of a step shares reads in its own way.
 */
export function completeContexts(
  environment: Environment,
  own: OwnParts,
  scope: HostScope,
  wrap = (host: RemoteHost) => host,
): (share?: HostScope['share']) => ActionContext {
  const { inventory } = own
  const hostOf = (name: string, at?: string, given = scope) =>
    environment.hosts(at === undefined ? inventory : atAddress(inventory, name, at)).host(name, given)
  const create = (share?: HostScope['share']): ActionContext => {
    const context: ActionContext = {
      ...own,
      runs: environment.runs,
      stateDirectory: environment.stateDirectory,
      ...(environment.isWorkerTemporary && { isWorkerTemporary: true }),
      host: (name, at) =>
        wrap(hostOf(name, at, { ...scope, ...defined({ share, onCommand: withPrograms(at) }) })),
      rule: (name) => kindOf(environment, inventory, name).rule ?? 'majority',
      members: (name) => kindOf(environment, inventory, name).members(context, clusterNamed(inventory, name)),
      diagnose: (name, hash) =>
        kindOf(environment, inventory, name).diagnose(context, clusterNamed(inventory, name), hash),
    }
    return context
  }
  const withPrograms = environment.connections.reduce<ObserverAt>(
    (observer, one) => one.prepareCommands({ ...create(), host: hostOf }, observer),
    () => scope.onCommand,
  )
  return create
}
