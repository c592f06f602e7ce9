import { listed } from '../util/near.ts'

export const validLockName = /^[A-Za-z0-9][A-Za-z0-9._:/-]{0,199}$/
export const lockNameRule =
  'the name of a lock has at most 200 letters, digits, ".", "_", ":", "/" and "-", and begins with a letter or a digit'

/** What a run without a cluster locks: a name, or hosts. */
export interface RunLock {
  readonly name?: string
  /** Sorted. */
  readonly hosts?: readonly string[]
  /** The clusters that these hosts belong to, sorted. The run holds their locks too. */
  readonly clusters?: readonly string[]
}

/** One workflow that is a lock. The hosts of a run share one, which has a numbered place. */
export type LockAddress =
  { readonly cluster: string } | { readonly name: string } | { readonly place: number }

/** How many runs can lock hosts at the same time. */
export const hostLockPlaces = 100

/** Each kind has a prefix of its own, so that no name is the lock of a cluster. */
export function lockId(address: LockAddress): string {
  if ('cluster' in address) return `quorate-lock/${address.cluster}`
  return 'name' in address ? `quorate-lock-name/${address.name}` : `quorate-lock-hosts/${address.place}`
}

/** What is locked, for people: `prod`, `deploy-shop`, `web-1, web-2, web-3 and 997 more`. */
export const lockLabel = ({ cluster, name, hosts = [] }: RunLock & { readonly cluster?: string }): string =>
  cluster ?? name ?? (listed(hosts, 3) || 'no host')

/** The part of a run's identity that names its lock. Every call of an action carries it, so it lists few hosts. */
export const identityOfLock = (lock: RunLock | undefined) =>
  lock && ({ lock: { kind: lock.name === undefined ? 'hosts' : 'name', label: lockLabel(lock) } } as const)
