import type { Cluster, Host, Inventory } from '../../dsl/inventory/inventory.ts'
import { listed } from '../../dsl/util/near.ts'
import { InputError } from './failure.ts'

// These functions look up an inventory entry by name. If the name is unknown, they throw an `InputError` that lists the
// known names.

export function hostNamed({ file, hosts }: Pick<Inventory, 'file' | 'hosts'>, name: string): Host {
  return named(hosts, name, (known) => `${file} has no host ${name}. Known hosts: ${known}.`)
}

export function clusterNamed(inventory: Inventory, name: string): Cluster {
  return named(
    inventory.clusters,
    name,
    (known) => `${inventory.file} has no cluster ${name}. Known clusters: ${known}.`,
  )
}

/** Checks that a host belongs to a cluster of any kind. Spares and hosts listed under `leftOut` are accepted. */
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
      `Cluster ${name} has no host ${host}. Known hosts: ${known}. To allow a member to move there, add the host under \`spares\`.`,
  )
}

/** Returns the host of a member. */
export function hostOfMember(cluster: Cluster, member: string): string {
  return named(
    cluster.members,
    member,
    (known) => `Cluster ${cluster.name} has no member ${member}. Known members: ${known}.`,
  )
}

/** Returns the member that the inventory assigns to a host, if any. */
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
