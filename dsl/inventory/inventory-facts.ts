import { dyn, objectType, text, type Type } from '../expression/types.ts'
import type { SelectableHosts } from '../program/select-hosts.ts'
import { cached } from '../util/cached.ts'
import { mapValues, recordOf, type Values } from '../util/json.ts'
import type { Cluster, Host, Inventory } from './inventory.ts'

/** The host and cluster data exposed to runbooks and custom actions. It contains no logins, keys or passwords. */

type Labels = Readonly<Record<string, string>>

type HostFacts = { readonly address?: string; readonly labels: Labels; readonly vars: Values }
type ClusterFacts = {
  readonly members: Labels
  readonly spares: readonly string[]
  readonly labels: Labels
  readonly vars: Values
}

export const hostFacts = ({ address, labels = {}, vars = {} }: Host): HostFacts => ({ address, labels, vars })

export const clusterFacts = ({ members, spares, labels = {}, vars = {} }: Cluster): ClusterFacts => ({
  members,
  spares,
  labels,
  vars,
})

/** The `inventory` variable in expressions, before a run prunes the parts it does not read. */
export type InventoryFacts = {
  readonly hosts: Readonly<Record<string, HostFacts>>
  readonly groups: Readonly<Record<string, readonly string[]>>
  readonly clusters: Readonly<Record<string, ClusterFacts>>
}

export const inventoryFacts = cached(({ hosts, groups = {}, clusters }: Inventory): InventoryFacts => ({
  hosts: mapValues(hosts, hostFacts),
  groups,
  clusters: mapValues(clusters, clusterFacts),
}))

const texts: Type = { kind: 'map', of: text }
const values: Type = { kind: 'map', of: dyn }

/** The type of `InventoryFacts` in expressions. */
export const inventoryType = objectType('inventory', {
  hosts: { kind: 'map', of: objectType('inventory.host', { address: text, labels: texts, vars: values }) },
  groups: { kind: 'map', of: { kind: 'list', of: text } },
  clusters: {
    kind: 'map',
    of: objectType('inventory.cluster', {
      members: texts,
      spares: { kind: 'list', of: { kind: 'string' } },
      labels: texts,
      vars: values,
    }),
  },
})

/** Returns the hosts and groups in a run's pruned copy of the inventory. */
export const selectableIn = cached(({ hosts, groups }: Values): SelectableHosts => ({
  hosts: mapValues(recordOf(hosts), (host) => ({
    labels: mapValues(recordOf(recordOf(host)['labels']), String),
  })),
  groups: mapValues(recordOf(groups), (names) => (Array.isArray(names) ? names.map(String) : [])),
}))
