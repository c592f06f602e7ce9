// The application's operation history. All times come from `performance.now()` in one process.

/** A request on the shared key. Every written value is unique, and "" stands for a missing key. */
export interface RegisterOperation {
  readonly kind: 'get' | 'put' | 'swap'
  /** The value that was read or is to be written. */
  readonly value: string
  /** The value that a swap replaces. */
  readonly expected?: string
  readonly sentMs: number
  /** Absent if a write got no response. Such a write may take effect at any later time, or never. */
  readonly response?: { readonly atMs: number; readonly revision: number; readonly wrote: boolean }
}

/** A period in which a contender was entitled to trust that it held the lock. */
export interface LockHold {
  readonly contender: number
  readonly fromMs: number
  toMs: number
}

/** A watcher reads the current state at its start, and whenever etcd tells it to start again. */
export type WatchEntry =
  | { readonly kind: 'read'; readonly revision: number; readonly atMs: number }
  | { readonly kind: 'change'; readonly revision: number; readonly values: readonly string[] }

export interface ApplicationHistory {
  readonly operations: RegisterOperation[]
  readonly holds: LockHold[]
  /** One list for each watcher. */
  readonly watches: WatchEntry[][]
}
