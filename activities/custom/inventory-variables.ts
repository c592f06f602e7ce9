import { asText } from '../../dsl/expression/expression.ts'
import { clusterFacts, hostFacts } from '../../dsl/inventory/inventory-facts.ts'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { type Json, own, type Values } from '../../dsl/util/json.ts'
import type { ActionContext } from '../engine/action/action.ts'

type Context = Pick<ActionContext, 'inventory' | 'run'>

/**
 * Returns the environment variables that describe a program's host and cluster. `INVENTORY_JSON` contains everything,
 * and scalar values also get their own variable, such as `INVENTORY_HOST_VAR_PORT`. Standard input carries only the
 * inputs, because a program may reject unknown fields.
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
  // `port` and `PORT` would map to the same variable, so neither is set.
  const clear = all.filter(([name]) => all.filter(([other]) => other === name).length === 1)
  return { ...Object.fromEntries(clear), INVENTORY_JSON: JSON.stringify(facts) }
}

/**
 * Converts scalar values to variables. Skips values with a NUL byte, which the environment cannot hold. Source:
 * environ(7).
 */
const named = (prefix: string, values: Values): readonly (readonly [string, string])[] =>
  Object.entries(values)
    .filter(([, value]) => typeof value !== 'object' && !asText(value).includes('\0'))
    .map(([key, value]) => [`INVENTORY_${prefix}_${key}`.toUpperCase().replace(/\W/g, '_'), asText(value)])

/**
 * Picks a cluster, in order of preference: the `cluster` input, the run's cluster if it includes the host, or the only
 * cluster that the host belongs to.
 */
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
