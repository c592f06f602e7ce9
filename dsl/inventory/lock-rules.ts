import type { RunLock } from '../program/lock.ts'
import type { Effect } from '../program/program.ts'
import { cached } from '../util/cached.ts'
import { lockLabel } from '../program/lock.ts'
import type { Values } from '../util/json.ts'
import { listed } from '../util/near.ts'
import type { Cluster } from './inventory.ts'

/** The rules for what a run may change under its lock. The start of a run, its preflight and each action apply them. */

/** The part of an inventory that says which cluster a host belongs to. */
export interface HostOwners {
  readonly hosts: Readonly<Record<string, unknown>>
  readonly clusters: Readonly<Record<string, Pick<Cluster, 'members' | 'spares' | 'leftOut'>>>
}

/** A call of an action, with the inputs that are known. */
export interface LockedCall {
  readonly name: string
  readonly effect: Effect
  readonly with: Values
}

/** The inputs that name the hosts which an action changes. */
export const hostInputs = ['host', 'hosts'] as const

/** The clusters that have a host as a member, as a spare or under `leftOut`. Any of these may hold their data. */
export const clustersOfHost = ({ clusters }: HostOwners, host: string): readonly string[] =>
  ownersIn(clusters).get(host) ?? []

const ownersIn = cached((clusters: HostOwners['clusters']) => {
  const owners = new Map<string, string[]>()
  for (const [name, { members, spares, leftOut = [] }] of Object.entries(clusters))
    for (const host of new Set([...Object.values(members), ...spares, ...leftOut]))
      owners.set(host, [...(owners.get(host) ?? []), name])
  return owners
})

/** The hosts of the inventory that a call changes. */
export const hostsChangedBy = (call: LockedCall, { hosts }: HostOwners): readonly string[] =>
  hostInputs
    .flatMap((input) => call.with[input] ?? [])
    .filter((host): host is string => typeof host === 'string' && Object.hasOwn(hosts, host))

/** Explains why a run without a cluster may not make a call. Undefined if its lock covers the call. */
export function whyOutsideLock(call: LockedCall, lock: RunLock, inventory: HostOwners): string | undefined {
  const { name, effect, with: given } = call
  if (effect === 'read') return undefined
  const { cluster } = given
  // The input of an action of the user's may name something else, such as a cluster of a cloud.
  const isOurs = (one: string) => effect !== 'change' || Object.hasOwn(inventory.clusters, one)
  if (typeof cluster === 'string' && cluster !== '' && isOurs(cluster))
    return `${name} would change the cluster ${cluster}, but the run locks ${lockLabel(lock)}. ${lockTheCluster}`
  return hostsChangedBy(call, inventory)
    .map((host) => whyNotOnHost(call, host, lock, clustersOfHost(inventory, host)))
    .find((why) => why !== undefined)
}

const lockTheCluster = 'Name the cluster with "cluster:" at the top of the runbook.'

const hostSetOf = cached((hosts: readonly string[]) => new Set(hosts))

function whyNotOnHost(
  { name, effect }: LockedCall,
  host: string,
  lock: RunLock,
  owners: readonly string[],
): string | undefined {
  const belongs = `${host}, which belongs to the cluster ${listed(owners, 3)}`
  if (effect !== 'change' && owners.length > 0)
    return `${name} would disrupt ${belongs}. Only a run on that cluster asks its guards. ${lockTheCluster}`
  if (lock.hosts !== undefined && !hostSetOf(lock.hosts).has(host))
    return `${name} would change ${host}, but the run locks only ${lockLabel(lock)}. Add the host to "lock: { hosts: … }" at the top of the runbook.`
  if (owners.every((owner) => lock.clusters?.includes(owner))) return undefined
  return lock.hosts === undefined
    ? `${name} would change ${belongs}, and the lock ${lockLabel(lock)} does not keep runs on that cluster away. Write "lock: { hosts: … }" or "cluster:" at the top of the runbook.`
    : `${name} would change ${belongs} only since the run began. Start a new run, which locks that cluster too.`
}
