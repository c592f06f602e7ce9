import type { ClusterStatus } from '../../dsl/inventory/member-status.ts'
import type { Borrower, FinishedRemedy, RunIdentity } from './ports.ts'

/** The memo of a lock workflow, such as `quorate-lock/CLUSTER`. It describes the run that holds the lock. */
export interface LockMemo {
  readonly run: string
  readonly key: string
  readonly runbook: string
  readonly by: string
  readonly sinceMs: number
  /** For a host lock: all locked hosts, and the clusters they belong to. */
  readonly hosts?: readonly string[]
  readonly clusters?: readonly string[]
  /** For a remedy: the waiting run that gets the lock back. */
  readonly lentBy?: LockMemo
}

/**
 * A run that holds a lock. The lock is identified by `cluster`, `name` or `place` (a host lock slot). For a host lock,
 * `hosts` has the conflicting host.
 */
export interface LockHolder extends LockMemo {
  /** Set while the run does nothing: it is `waiting` for a person, or `sleeping` in a long `wait` step. */
  readonly idle?: 'waiting' | 'sleeping'
  readonly cluster?: string
  readonly name?: string
  readonly place?: number
  /** True if that run is still running. If not, its lock will be released soon. */
  readonly running: boolean
  /** The run is a backup that Quorate started by itself. It never waits for a decision, so other runs queue behind it. */
  readonly isBrief?: true
  /** Set if the run belongs to another Temporal server: a message describing its lock lease on the hosts. */
  readonly elsewhere?: string
}

/** Input of the `quorate.marks` activity. `await` waits until no other Quorate installation holds a lock lease. */
export type MarksRequest = { readonly clusters: readonly string[] } & (
  | { readonly op: 'look' }
  | { readonly op: 'await' }
  | { readonly op: 'put' | 'remove'; readonly memo: LockMemo }
)

export interface MarksFound {
  /** A run from another Quorate installation. */
  readonly holder?: LockHolder
  /** The reason, if the check for other installations' runs was inconclusive. */
  readonly unknown?: string
}

/** Input of the `quorate.hostLocks` activity. */
export interface HostLocksRequest {
  /** The key of the requesting run. */
  readonly key: string
  /** The key of a run whose locks do not count, because it has lent them to this run. */
  readonly partner?: string | undefined
  readonly hosts: readonly string[]
  readonly clusters: readonly string[]
}

export interface HostLocks {
  /** Another run that has locked one of the hosts or clusters. If several hold host locks, the lowest key wins. */
  readonly holder?: LockHolder
  /** The slot held by the requesting run. */
  readonly own?: number
  readonly free?: number
}

/** Input of the `quorate.borrow` activity, which a remedy runs. `return` waits until the lender has its lock again. */
export interface BorrowRequest extends Pick<Borrower, 'by' | 'signer'> {
  readonly op: 'ask' | 'return'
  readonly run: RunIdentity
  readonly lender: Pick<LockMemo, 'run' | 'key'>
}

/** Input of the `quorate.lend` and `quorate.lent` activities, which the waiting run runs. */
export interface LoanRequest {
  readonly run: RunIdentity
  readonly borrower: Borrower
  readonly clusters?: readonly string[]
}

export interface LoanEnd extends Pick<
  FinishedRemedy,
  'outcome' | 'changed' | 'replaced' | 'isUnknown' | 'standing'
> {
  /** The hosts and members that the remedy has started. */
  readonly started: readonly string[]
  readonly sight?: ClusterStatus
}
