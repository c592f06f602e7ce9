import { type RunLock, lockLabel } from '../program/lock.ts'
import type { Effect } from '../program/program.ts'
import { cached } from '../util/cached.ts'
import type { Values } from '../util/json.ts'
import { listed } from '../util/near.ts'
import type { Cluster } from './inventory.ts'

/** Rules for what a run can change under its lock. They are enforced at run start, in preflight and for each action. */

/** The part of an inventory that determines which cluster a host belongs to. */
export interface HostOwners {
  readonly hosts: Readonly<Record<string, unknown>>
  readonly clusters: Readonly<Record<string, Pick<Cluster, 'members' | 'spares' | 'leftOut'>>>
}

/** An action call, with the inputs that are known. */
export interface LockedCall {
  readonly name: string
  readonly effect: Effect
  readonly with: Values
}

/** The inputs that specify the hosts an action changes. */
export const hostInputs = ['host', 'hosts'] as const

/**
 * Returns the clusters that list a host as a member, as a spare or under `leftOut`. The host might hold data from any
 * of these clusters.
 */
export const clustersOfHost = ({ clusters }: HostOwners, host: string): readonly string[] =>
  ownersIn(clusters).get(host) ?? []

const ownersIn = cached((clusters: HostOwners['clusters']) => {
  const owners = new Map<string, string[]>()
  for (const [name, { members, spares, leftOut = [] }] of Object.entries(clusters))
    for (const host of new Set([...Object.values(members), ...spares, ...leftOut]))
      owners.set(host, [...(owners.get(host) ?? []), name])
  return owners
})

/** Returns the inventory hosts that a call changes. */
export const hostsChangedBy = (call: LockedCall, { hosts }: HostOwners): readonly string[] =>
  hostInputs
    .flatMap((input) => call.with[input] ?? [])
    .filter((host): host is string => typeof host === 'string' && Object.hasOwn(hosts, host))

/** Explains why a run without a cluster cannot make a call. Returns undefined if the run's lock permits the call. */
export function whyOutsideLock(call: LockedCall, lock: RunLock, inventory: HostOwners): string | undefined {
  const { name, effect, with: given } = call
  if (effect === 'read') return undefined
  const { cluster } = given
  // In a custom action, `cluster` might refer to something else, such as a cloud provider's cluster.
  const isOurs = (one: string) => effect !== 'change' || Object.hasOwn(inventory.clusters, one)
  if (typeof cluster === 'string' && cluster !== '' && isOurs(cluster))
    return `${name} would change cluster ${cluster}, but the run locks ${lockLabel(lock)}. ${lockTheCluster}`
  return hostsChangedBy(call, inventory)
    .map((host) => whyNotOnHost(call, host, lock, clustersOfHost(inventory, host)))
    .find((why) => why !== undefined)
}

const lockTheCluster = 'Specify the cluster with "cluster:" at the top of the runbook.'

const hostSetOf = cached((hosts: readonly string[]) => new Set(hosts))

function whyNotOnHost(
  { name, effect }: LockedCall,
  host: string,
  lock: RunLock,
  owners: readonly string[],
): string | undefined {
  const belongs = `${host}, which belongs to cluster ${listed(owners, 3)}`
  if (effect !== 'change' && owners.length > 0)
    return `${name} would disrupt ${belongs}. The guards of that cluster are only checked in runs that lock it. ${lockTheCluster}`
  if (lock.hosts !== undefined && !hostSetOf(lock.hosts).has(host))
    return `${name} would change ${host}, but the run locks only ${lockLabel(lock)}. Add the host to "lock: { hosts: … }" at the top of the runbook.`
  if (owners.every((owner) => lock.clusters?.includes(owner))) return undefined
  return lock.hosts === undefined
    ? `${name} would change ${belongs}, but the lock ${lockLabel(lock)} does not block runs on that cluster. Add "lock: { hosts: … }" or "cluster:" at the top of the runbook.`
    : `${name} would change ${belongs} but did not when the run started. Start a new run, which will also lock that cluster.`
}

/** Returns the hosts in the input of an action. */
export const hostsNamedBy = (input: Values): readonly string[] =>
  hostInputs
    .flatMap((name) => input[name] ?? [])
    .filter((host): host is string => typeof host === 'string' && host !== '')
