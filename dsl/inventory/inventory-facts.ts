import { cached } from '../util/cached.ts'
import { mapValues, type Values } from '../util/json.ts'
import type { Cluster, Host, Inventory } from './inventory.ts'

/** What runbooks and own actions may know about hosts and clusters. It has no logins, keys or passwords. */

type Labels = Readonly<Record<string, string>>

type HostFacts = { readonly address?: string; readonly labels: Labels; readonly vars: Values }
type ClusterFacts = { readonly members: Labels; readonly labels: Labels; readonly vars: Values }

export const hostFacts = ({ address, labels = {}, vars = {} }: Host): HostFacts => ({ address, labels, vars })

export const clusterFacts = ({ members, labels = {}, vars = {} }: Cluster): ClusterFacts => ({
  members,
  labels,
  vars,
})

/** The variable `inventory` of expressions, before a run leaves out what it does not read. */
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
