import { asText } from '../../dsl/expression/expression.ts'
import { clusterFacts, hostFacts } from '../../dsl/inventory/inventory-facts.ts'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { type Json, own, type Values } from '../../dsl/util/json.ts'
import type { ActionContext } from '../engine/action/action.ts'

type Context = Pick<ActionContext, 'inventory' | 'run'>

/**
 * The variables that tell a program about its host and its cluster. `INVENTORY_JSON` has everything, and simple values
 * have names such as `INVENTORY_HOST_VAR_PORT`. Standard input has only the inputs, because a program may refuse a
 * field that it does not know.
 */
export function inventoryVariables(context: Context, inputs: Values): Readonly<Record<string, string>> {
  const host = own(context.inventory.hosts, asText(inputs['host'] ?? ''))
  const cluster = clusterOf(context, inputs['cluster'], host?.name)
  if (host === undefined && cluster === undefined) return {}
  const facts = {
    ...(host && { host: { name: host.name, ...hostFacts(host) } }),
    ...(cluster && { cluster: { name: cluster.name, ...clusterFacts(cluster) } }),
  }
  const all = [
    ...named('HOST', { address: host?.address ?? null }),
    ...Object.entries(facts).flatMap(([of, { name, labels, vars }]) => [
      ...named(of, { name }),
      ...named(`${of}_LABEL`, labels),
      ...named(`${of}_VAR`, vars),
    ]),
  ]
  // `port` and `PORT` would have the same name, so neither gets it.
  const clear = all.filter(([name]) => all.filter(([other]) => other === name).length === 1)
  return { ...Object.fromEntries(clear), INVENTORY_JSON: JSON.stringify(facts) }
}

/** An environment cannot hold a zero byte. Source: environ(7). */
const named = (prefix: string, values: Values): readonly (readonly [string, string])[] =>
  Object.entries(values)
    .filter(([, value]) => typeof value !== 'object' && !asText(value).includes('\0'))
    .map(([key, value]) => [`INVENTORY_${prefix}_${key}`.toUpperCase().replace(/\W/g, '_'), asText(value)])

/** The input `cluster`; else the cluster of the run, if it has the host; else the only cluster that has the host. */
function clusterOf(
  { inventory, run }: Context,
  given: Json | undefined,
  host: string | undefined,
): Cluster | undefined {
  if (typeof given === 'string') return own(inventory.clusters, given)
  const ofRun = own(inventory.clusters, run.cluster ?? '')
  if (host === undefined) return ofRun
  const hasHost = ({ members, spares, leftOut = [] }: Cluster) =>
    Object.values(members).includes(host) || spares.includes(host) || leftOut.includes(host)
  if (ofRun !== undefined && hasHost(ofRun)) return ofRun
  const [only, other] = Object.values(inventory.clusters).filter(hasHost)
  return other === undefined ? only : undefined
}
