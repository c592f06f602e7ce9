import {
  clustersOfHost,
  type HostOwners,
  hostsChangedBy,
  whyOutsideLock,
} from '../../../dsl/inventory/lock-rules.ts'
import type { LockAddress, RunLock } from '../../../dsl/program/lock.ts'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import { RefusedError } from '../../common/failure.ts'
import type { Action, PreparedAction } from '../action/action.ts'
import { harms, refuseOtherCluster } from './guards.ts'

/**
 * Queries Temporal for the locks that the run currently holds. This is needed because an operator can terminate a lock,
 * or start an activity without a lock.
 */
export interface HeldLocks {
  /** Returns the reason why the run does not hold a lock, or undefined if it does. */
  readonly whyUnlocked?: (lock: LockAddress, signal: AbortSignal) => Promise<string | undefined>
  /** Returns the hosts that the run has locked, or undefined if it holds no lock on hosts. */
  readonly lockedHosts?: (signal: AbortSignal) => Promise<RunLock | undefined>
  /** Returns the reason why a run on another Temporal server conflicts, or may conflict, with this change. */
  readonly whyNotAlone?: (change: MarkedChange) => Promise<string | undefined>
}

/** A change that a run is about to make to a cluster. */
export interface MarkedChange {
  readonly cluster: string
  /** The key of the run. */
  readonly key: string
  /** True if the change is disruptive or destructive. */
  readonly harms: boolean
  readonly quorum: 'kept' | 'lost'
}

interface LockedAction {
  readonly action: Pick<Action, 'name' | 'effect' | 'needsNoMajority'>
  readonly prepared: PreparedAction
  readonly request: Pick<ActionRequest, 'run' | 'with' | 'quorum'>
  readonly inventory: HostOwners
}

/**
 * Makes a disruption that specifies no cluster subject to the guards of the run's cluster. Hosts that are not in any
 * cluster are exempt.
 */
export function withGuardedCluster({ action, prepared, request, inventory }: LockedAction): PreparedAction {
  const { cluster } = request.run
  const { host } = request.with
  const isUnguarded = action.effect === 'disrupt' && prepared.disrupts === undefined
  if (!isUnguarded || cluster === undefined || typeof host !== 'string') return prepared
  return clustersOfHost(inventory, host).length === 0
    ? prepared
    : { ...prepared, disrupts: { cluster, host } }
}

/** Throws `RefusedError` unless the run holds a lock on everything that an action changes. */
export async function requireLocks(
  locked: LockedAction,
  held: HeldLocks,
  signal: AbortSignal,
): Promise<void> {
  const { lock } = locked.request.run
  if (locked.action.effect === 'read') return
  const needed =
    lock === undefined
      ? requireOwnCluster(locked)
      : requireCovered(locked, lock.kind === 'name' ? { name: lock.label } : await hostsOf(held, signal))
  for (const address of needed) {
    const why = await held.whyUnlocked?.(address, signal)
    if (why !== undefined) throw refusal(why)
  }
  const { run } = locked.request
  const quorum = locked.action.needsNoMajority ? 'lost' : (locked.request.quorum ?? 'kept')
  const clusters = needed.flatMap((address) => ('cluster' in address ? [address.cluster] : []))
  for (const cluster of run.cluster === undefined ? clusters : [run.cluster]) {
    const why = await held.whyNotAlone?.({ cluster, key: run.key, harms: harms(locked.action), quorum })
    if (why !== undefined) throw refusal(why)
  }
}

/** Throws if the action would change a cluster other than the run's own. Returns the locks that the action needs. */
function requireOwnCluster({ action, prepared, request }: LockedAction): readonly LockAddress[] {
  const { cluster } = request.run
  refuseOtherCluster(action, prepared, request)
  if (!harms(action)) return []
  if (cluster === undefined) throw refusal('the run holds no lock.')
  return [{ cluster }]
}

async function hostsOf({ lockedHosts }: HeldLocks, signal: AbortSignal): Promise<RunLock> {
  const lock = await lockedHosts?.(signal)
  if (lock !== undefined) return lock
  throw refusal(
    'the run does not hold the lock on its hosts. The lock was terminated manually or never acquired. Find out why, then start a new run.',
  )
}

/** Throws if the action would change anything outside the run's lock. Returns the additional locks that it needs. */
function requireCovered({ action, request, inventory }: LockedAction, lock: RunLock): readonly LockAddress[] {
  const call = { name: action.name, effect: action.effect, with: request.with }
  const why = whyOutsideLock(call, lock, inventory)
  if (why !== undefined) throw refusal(why)
  if (lock.name !== undefined) return [{ name: lock.name }]
  const clusters = hostsChangedBy(call, inventory).flatMap((host) => clustersOfHost(inventory, host))
  return [...new Set(clusters)].map((cluster) => ({ cluster }))
}

const refusal = (why: string): RefusedError =>
  new RefusedError(`Nothing was changed: ${why}`, { guard: 'lock' })
