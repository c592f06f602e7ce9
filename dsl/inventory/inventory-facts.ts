import { dyn, objectType, text, type Type } from '../expression/types.ts'
import type { SelectableHosts } from '../program/select-hosts.ts'
import { cached } from '../util/cached.ts'
import { defined, mapValues, recordOf, type Values } from '../util/json.ts'
import type { Cluster, Inventory } from './inventory.ts'

/** The host and cluster data exposed to runbooks and custom actions. It contains no logins, keys or passwords. */

type Labels = Readonly<Record<string, string>>

type HostFacts = { readonly address?: string; readonly labels: Labels; readonly vars: Values }
type ClusterFacts = Required<Pick<Cluster, 'members' | 'spares' | 'labels' | 'vars'>>

/** The inventory of a runbook test can omit any field. */
type Given<Facts> = { readonly [Key in keyof Facts]?: Facts[Key] | undefined }

export function hostFacts({ address, labels = {}, vars = {} }: Given<HostFacts>): HostFacts {
  return { ...defined({ address }), labels, vars }
}

export function clusterFacts(cluster: Given<ClusterFacts>): ClusterFacts {
  const { members = {}, spares = [], labels = {}, vars = {} } = cluster
  return { members, spares, labels, vars }
}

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
