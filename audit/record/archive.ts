import type { AuditEvent, EventName } from './event.ts'
import type { Notes } from './notes.ts'
import type { Row } from './sql.ts'
import type { Checkpoint, RunKind, Store, StoredCheckpoint } from './store.ts'

/** A store that can also be sealed, verified and cleaned up. */
export interface Archive extends Store, RawRecord {
  /** The record's name in messages. */
  readonly name: string
  /** Several machines can reach it. */
  readonly isShared: boolean
  readonly notes: Notes
  /** The kinds of all runs. */
  runKinds(): Promise<readonly RunKind[]>
  /** Reads the events of a run that have one of these names, in order. */
  eventsNamed(run: string, names: readonly EventName[]): Promise<readonly AuditEvent[]>
  /**
   * Adds the next checkpoint to the chain over all runs. `make` returns a checkpoint about `run`, or undefined when none
   * is needed. Other processes that add checkpoints wait meanwhile. A checkpoint of the kind `removed` also deletes the
   * run's events, and the blobs that no other run refers to, in the same transaction.
   */
  addCheckpoint(
    run: string,
    make: (context: CheckpointContext) => StoredCheckpoint | undefined,
  ): Promise<StoredCheckpoint | undefined>
}

/** The state that a new checkpoint builds on. */
export interface CheckpointContext {
  /** The number of the new checkpoint. */
  readonly n: number
  /** The hash of the checkpoint before it, over all runs. */
  readonly prev: string
  /** The run's last event. Missing when the run has none. */
  readonly head?: { readonly seq: number; readonly hash: string; readonly workflow: string }
  /** The run's checkpoints so far, oldest first. */
  readonly before: readonly Checkpoint[]
}

/** The unchecked content of a record, for verification: any row may have been tampered with. */
export interface RawRecord {
  /** The key of the only run, as in a bundle. Missing for a store, which has all runs and all columns. */
  readonly run?: string
  /** The keys of all runs that have any data, in any order. */
  keys(): AsyncIterable<string>
  /** The events of a run, ordered by `seq`. A store gives all columns, a bundle only `text` and `hash`. */
  eventRows(run: string): AsyncIterable<Row>
  /** All checkpoints, oldest first. */
  checkpointRows(): AsyncIterable<Row>
  /** The digests of the blobs that a run refers to, from the store's table `uses`. */
  uses?(run: string): Promise<readonly string[]>
  /** All blobs, or those that the table `uses` lists for a run. */
  blobRows(run?: string): AsyncIterable<Row>
  /** A read-only view that ignores later writes. The caller closes it. */
  snapshot?(): Promise<RawRecord & { close(): Promise<void> }>
}
