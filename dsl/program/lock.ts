import { listed } from '../util/near.ts'

export const validLockName = /^[A-Za-z0-9][A-Za-z0-9._:/-]{0,199}$/
export const lockNameRule =
  'a lock name must start with a letter or digit, contain only letters, digits, ".", "_", ":", "/" and "-", and be at most 200 characters long'

/** The lock of a run without a cluster: either a name or a set of hosts. */
export interface RunLock {
  readonly name?: string
  /** Sorted. */
  readonly hosts?: readonly string[]
  /** The clusters that these hosts belong to, sorted. The run also holds their locks. */
  readonly clusters?: readonly string[]
}

/** Identifies a lock workflow. All hosts of a run share one such workflow, which occupies a numbered slot. */
export type LockAddress =
  | { readonly cluster: string }
  | { readonly name: string }
  | { readonly place: number }

/** The maximum number of runs that can lock hosts at the same time. */
export const hostLockSlots = 100

/** Each kind of lock has its own prefix, so a named lock cannot collide with a cluster lock. */
export function lockId(address: LockAddress): string {
  if ('cluster' in address) return `quorate-lock/${address.cluster}`
  return 'name' in address ? `quorate-lock-name/${address.name}` : `quorate-lock-hosts/${address.place}`
}

/** Describes a lock for display: `prod`, `deploy-shop`, `web-1, web-2, web-3 and 997 more`. */
export const lockLabel = ({ cluster, name, hosts = [] }: RunLock & { readonly cluster?: string }): string =>
  cluster ?? name ?? (listed(hosts, 3) || 'no host')

/**
 * Returns the lock part of a run's identity. Lists only a few hosts, because every action call includes the identity.
 */
export const identityOfLock = (lock: RunLock | undefined) =>
  lock && ({ lock: { kind: lock.name === undefined ? 'hosts' : 'name', label: lockLabel(lock) } } as const)
