import type { Cluster, Host, Inventory } from '../../dsl/inventory/inventory.ts'
import { listed } from '../../dsl/util/near.ts'
import { InputError } from './failure.ts'

// Each function returns an entry of the inventory by its name. For an unknown name it throws an `InputError` that lists
// the known ones.

export function hostNamed({ file, hosts }: Pick<Inventory, 'file' | 'hosts'>, name: string): Host {
  return named(hosts, name, (known) => `${file} has no host ${name}: it has ${known}.`)
}

export function clusterNamed(inventory: Inventory, name: string): Cluster {
  return named(
    inventory.clusters,
    name,
    (known) => `${inventory.file} has no cluster ${name}: it has ${known}.`,
  )
}

/** Checks that a host belongs to the cluster, whatever the cluster runs. Spares and hosts under `leftOut` do. */
export function checkHost(cluster: Cluster, host: string): void {
  const { members, spares, leftOut = [] } = cluster
  const hosts = [...Object.values(members), ...spares, ...leftOut]
  onHost(cluster, Object.fromEntries(hosts.map((name) => [name, name])), host)
}

export function onHost<Value>(
  { name }: Cluster,
  hosts: Readonly<Record<string, Value>>,
  host: string,
): Value {
  return named(
    hosts,
    host,
    (known) =>
      `Cluster ${name} has no host ${host}: it has ${known}. Add it under \`spares\` if a member may move there.`,
  )
}

/** Returns the host of a member. */
export function hostOfMember(cluster: Cluster, member: string): string {
  return named(
    cluster.members,
    member,
    (known) => `Cluster ${cluster.name} has no member ${member}: it has ${known}.`,
  )
}

/** Returns the member that the inventory has on a host, if any. */
export const memberOn = ({ members }: Pick<Cluster, 'members'>, host: string): string | undefined =>
  Object.entries(members).find(([, on]) => on === host)?.[0]

function named<Value>(
  all: Readonly<Record<string, Value>>,
  name: string,
  messageFor: (known: string) => string,
): Value {
  const found = Object.hasOwn(all, name) ? all[name] : undefined
  if (found !== undefined) return found
  const names = Object.keys(all)
  throw new InputError(messageFor(names.length > 30 ? listed(names, 30) : names.join(', ') || 'none'))
}
