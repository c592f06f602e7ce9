import type { AuditEvent, EventName } from './event.ts'
import type { StoredListing } from './listing.ts'
import type { Notes } from './notes.ts'
import type { Row } from './sql.ts'
import type { Checkpoint, RunKind, RunListing, Store, StoredCheckpoint, RecentRun } from './store.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'

/** A store that can also be sealed, verified and cleaned up. */
export interface Archive extends Store, RawRecord {
  /** The name of the audit log in messages. */
  readonly name: string
  /** Whether several machines can access the audit log. */
  readonly isShared: boolean
  readonly notes: Notes
  /** The kinds of all runs. */
  runKinds(): Promise<readonly RunKind[]>
  /** Lists the newest `depth` runs of each runbook on each cluster, or on one, newest first. Plans are omitted. */
  recentRuns(depth: number, cluster?: string): Promise<readonly RecentRun[]>
  /** Set if the user may see only some kinds of run. */
  readonly maySee?: (kind: RunKind) => boolean
  listings(): Promise<ReadonlyMap<string, StoredListing>>
  /** Reads checkpoints, oldest first, optionally limited to those of `run` or those numbered above `after`. */
  checkpointRows(run?: string, after?: number): AsyncIterable<Row>
  /** Absent if this store is itself a snapshot. */
  readonly snapshot?: (() => Promise<Archive>) | undefined
  /** Reads the events of a run that have one of these names, in order. */
  eventsNamed(run: string, names: readonly EventName[]): Promise<readonly AuditEvent[]>
  /**
   * Appends the next checkpoint to the chain that spans all runs. `make` returns a checkpoint for `run`, or undefined
   * if none is needed. Other processes that add checkpoints block until this one finishes. A `removed` checkpoint also
   * deletes the run's events, and any blobs that no other run references, in the same transaction.
   */
  addCheckpoint(
    run: string,
    make: (context: CheckpointContext) => StoredCheckpoint | undefined,
  ): Promise<StoredCheckpoint | undefined>
}

/** Calls `read` with a view that ignores later writes. `read` must use only that view, which holds a connection. */
export const inSnapshot = async <Result>(
  store: Archive,
  read: (view: Archive) => Promise<Result>,
): Promise<Result> => (store.snapshot ? closeAfter(await store.snapshot(), read) : read(store))

/** The state that a new checkpoint builds on. */
export interface CheckpointContext {
  /** The number of the new checkpoint. */
  readonly n: number
  /** The hash of the previous checkpoint, across all runs. */
  readonly prev: string
  /** The run's last event. Absent if the run has none. */
  readonly head?: { readonly seq: number; readonly hash: string; readonly workflow: string }
  readonly listing: RunListing
  /** The run's checkpoints so far, oldest first. */
  readonly before: readonly Checkpoint[]
}

/** The raw, unvalidated content of an audit log, for verification. Any row may have been tampered with. */
export interface RawRecord {
  /** The key of the only run in a bundle. Absent for a store, which has all runs and all columns. */
  readonly run?: string
  /** The keys of all runs that have any data, in any order. */
  keys(): AsyncIterable<string>
  /** The events of a run, ordered by `seq`. A store returns all columns; a bundle returns only `text` and `hash`. */
  eventRows(run: string): AsyncIterable<Row>
  /** All checkpoints, oldest first. */
  checkpointRows(): AsyncIterable<Row>
  /** The digests of the blobs that a run references, from the store's `uses` table. */
  uses?(run: string): Promise<readonly string[]>
  /** The runs as the store's indexes have them. */
  listings?(): Promise<ReadonlyMap<string, StoredListing>>
  /** All blobs, or those that the `uses` table lists for a run. */
  blobRows(run?: string): AsyncIterable<Row>
  /** A read-only view that ignores later writes. The caller must close it. */
  readonly snapshot?: (() => Promise<RawRecord & { close(): Promise<void> }>) | undefined
}
