/** The memo of a lock's workflow, such as `quorate-lock/CLUSTER`. It describes the run that holds the lock. */
export interface LockMemo {
  readonly run: string
  readonly key: string
  readonly runbook: string
  readonly by: string
  readonly sinceMs: number
  /** In the lock of hosts: all of them, and the clusters that they belong to. */
  readonly hosts?: readonly string[]
  readonly clusters?: readonly string[]
}

/** A run that holds a lock. It has `cluster`, `name`, or `place` with the one of its `hosts` that was asked for. */
export interface LockHolder extends LockMemo {
  readonly cluster?: string
  readonly name?: string
  readonly place?: number
  /** True if that run is still running. If not, its lock will be released soon. */
  readonly running: boolean
  /** Set if the run belongs to another Temporal server: sentences about its mark on the hosts. */
  readonly elsewhere?: string
}

/** Input of the activity `quorate.marks`. `await` waits until no other Quorate has a mark. */
export type MarksRequest = { readonly clusters: readonly string[] } & (
  | { readonly op: 'look' }
  | { readonly op: 'await' }
  | { readonly op: 'put' | 'remove'; readonly memo: LockMemo }
)

export interface MarksFound {
  /** The run of another Quorate. */
  readonly holder?: LockHolder
  /** Why nobody can tell whether there is one. */
  readonly unknown?: string
}

/** Input of the activity `quorate.hostLocks`. */
export interface HostLocksRequest {
  /** The key of the run that asks. */
  readonly key: string
  readonly hosts: readonly string[]
  readonly clusters: readonly string[]
}

export interface HostLocks {
  /** Another run that holds one of the hosts or clusters. Of those with hosts, the one with the lowest key. */
  readonly holder?: LockHolder
  /** The place of the run that asks. */
  readonly own?: number
  readonly free?: number
}
