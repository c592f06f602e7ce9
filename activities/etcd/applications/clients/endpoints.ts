import { clientUrl } from '../../../../dsl/etcd/layout.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { consequence, type FoundConsequence } from '../../../common/consequence-schema.ts'
import { layoutOn } from '../../access/client/look-up.ts'

/** Returns the client URLs of members on these hosts. */
export const endpointsOn = (cluster: Cluster, hosts: readonly string[]): string[] =>
  [...new Set(hosts)].map((host) => clientUrl(layoutOn(cluster, host))).toSorted()

/** Lists the consequences of an endpoint change for clients. The list is empty if no endpoint is retired. */
export function endpointConsequences(
  before: readonly string[],
  after: readonly string[],
): FoundConsequence[] {
  const retired = before.filter((url) => !after.includes(url))
  if (retired.length === 0) return []
  return [
    ...consequence(
      'warning',
      'no-endpoint-remains',
      retired.length === before.length &&
        'None of the original client endpoints will remain. Clients that are not listed under `after` in the inventory must be given the new ones.',
      'no client endpoint remains; update your clients.',
    ),
    ...consequence(
      'note',
      'endpoints',
      `Client endpoints change from ${before.join(',')} to ${after.join(',')}.`,
      'client endpoints',
    ),
  ]
}
