import type { Person } from '../../dsl/policy/person.ts'
import type { AuditEvent, NewEvent, RunBegan, RunEnded } from './event.ts'

/** The audit log. Its content is immutable, except that `audit gc` removes entire runs and records each removal. */
export interface Store {
  /**
   * Writes events, numbering each within its run, and resolves once all are durable. Skips events whose `id` already
   * exists in the run, so a failed call can be retried. Any blobs that the events reference must exist. Throws
   * `StoreError`, in which case the events may or may not have been written.
   */
  append(events: readonly NewEvent[]): Promise<void>
  /** Stores content once and returns its hex sha256. Throws `StoreError`. */
  putBlob(content: Uint8Array): Promise<string>
  blob(sha256: string): Promise<Uint8Array | undefined>
  /** Lists runs, newest first. */
  runs(query?: RunQuery): Promise<RunPage>
  /** Reads the events of a run in order. `run` is the run's key. `after` skips those up to that `seq`. */
  events(run: string, after?: number): AsyncIterable<StoredEvent>
  /** Reads checkpoints, oldest first, optionally limited to those of `run` or those numbered above `after`. */
  checkpoints(run?: string, after?: number): AsyncIterable<StoredCheckpoint>
  close(): Promise<void>
}

/** The audit log cannot be read or written. The message identifies the audit log and gives the cause and the remedy. */
export class StoreError extends Error {
  override readonly name = 'StoreError'
}

/** The database is down, busy, full or read-only. The same request can succeed later, so runs wait. */
export class StoreOutage extends StoreError {
  readonly isOutage = true
}

/** An entry is not what the store wrote. */
export class DamagedEntry extends StoreError {}

export interface StoredEvent {
  readonly event: AuditEvent
  /** The hashed text of the event: canonical JSON. */
  readonly text: string
  /** The hex sha256 of the previous event's hash (64 zeros for the first event), a newline and `text`. */
  readonly hash: string
}

export interface RunQuery {
  /** The run's key or workflow ID. Several runs may have had the same workflow ID. */
  readonly run?: string | undefined
  readonly cluster?: string | undefined
  readonly runbook?: string | undefined
  /** A user who requested the run or made a decision in it, in any case. `ada` also matches `ada@laptop`. */
  readonly person?: string | undefined
  /** A `RunOutcome`, or `open` for runs that have not finished. */
  readonly outcome?: string | undefined
  /** Only runs that started at or after this time, in milliseconds since the Unix epoch. */
  readonly sinceMs?: number | undefined
  /** Only runs that started before this time. */
  readonly untilMs?: number | undefined
  /** Text to search for in the run's ID, runbook, cluster, reason or final message. */
  readonly text?: string | undefined
  /** Only runs of these kinds. */
  readonly among?: readonly RunKind[] | undefined
  readonly limit?: number | undefined
  /** The `next` cursor from the previous page. */
  readonly after?: string | undefined
}

/** A runbook on a cluster. `cluster` is "" for runs without one. */
export interface RunKind {
  readonly runbook: string
  readonly cluster: string
}

export interface RecentRun extends RunKind, Pick<RunRow, 'run' | 'workflow' | 'beganMs'> {
  readonly ended?: { readonly outcome: string; readonly atMs: number }
}

export interface RunPage {
  readonly runs: readonly RunRow[]
  /** The number of matching runs on all pages. */
  readonly total: number
  /** The cursor to pass as `after` for the next page. Absent on the last page. */
  readonly next?: string
}

/** A run in a list. */
export interface RunRow {
  readonly run: string
  readonly workflow: string
  /** The time of the first event. */
  readonly beganMs: number
  /** Absent if the run has no `run.began` event. */
  readonly began?: RunBegan
  /**
   * Set once a worker has admitted the run. If a user confirmed the request, this differs from the requester in
   * `began`. A run that was refused has only this.
   */
  readonly requester?: Person
  /** Absent while the run is active or has not been collected. */
  readonly ended?: RunEnded
  /** When a scheduled run's wait ended. */
  readonly launchedMs?: number
  /** Set if a field is absent because its entry cannot be read. */
  readonly isDamaged?: true
  readonly events: number
  /** The number of events that the run's last seal covers. */
  readonly sealed: number
  /** The reason for a hold, which prevents `audit gc` from removing the run. */
  readonly hold?: string
}

/** A signed statement about a run. Checkpoints form a hash chain that spans all runs. */
export interface StoredCheckpoint {
  readonly checkpoint: Checkpoint
  /** The signed and hashed text: canonical JSON of the checkpoint. */
  readonly text: string
  /** The hex sha256 of the previous checkpoint's hash, a newline and `text`. */
  readonly hash: string
  /** The Ed25519 signature of `text`, in base64. */
  readonly signature: string
  /** The signer's public key, as PEM-encoded SPKI. */
  readonly publicKey: string
}

/** A run is sealed when it finishes and can be removed after that. A hold prevents removal until it is released. */
export const checkpointKinds = ['sealed', 'removed', 'held', 'released'] as const

export interface Checkpoint {
  readonly v: 1
  /** The sequence number among all checkpoints in the store, starting at 1, without gaps. */
  readonly n: number
  readonly at: string
  /** The previous checkpoint's hash, so that the signature covers the chain. */
  readonly prev: string
  readonly kind: (typeof checkpointKinds)[number]
  readonly run: string
  readonly workflow: string
  /** The number of events that the checkpoint covers. */
  readonly seq: number
  /** The hash of the last event that the checkpoint covers. */
  readonly head: string
  /** The reason for a removal, a hold or a release. */
  readonly reason?: string
  /** The user who requested the removal, hold or release. */
  readonly by?: string
  /** Set in a seal, except by version 0.4.0 and earlier. */
  readonly listing?: RunListing
}

/** The facts by which lists find a run. */
export interface RunListing {
  /** The hex sha256 of all the columns that lists filter by. */
  readonly digest: string
  /** The times of the first event and of `run.ended`. */
  readonly began?: string
  readonly ended?: string
  readonly runbook?: string
  readonly cluster?: string
  /** The digest of the run's program. */
  readonly program?: string
}

/** Returns the run's hold, unless it has been released. `checkpoints` are the run's checkpoints, oldest first. */
export function activeHold(checkpoints: readonly Checkpoint[]): Checkpoint | undefined {
  const last = checkpoints.findLast(({ kind }) => kind === 'held' || kind === 'released')
  return last?.kind === 'held' ? last : undefined
}

/** The result of `verify`. */
export interface Verification {
  /** True if nothing is `wrong` and all `signers` are trusted. */
  readonly ok: boolean
  readonly events: number
  readonly checkpoints: number
  /** The signing keys: each key's fingerprint (sha256 of the SPKI, hex) and whether the caller trusts the key. */
  readonly signers: readonly { readonly fingerprint: string; readonly trusted: boolean }[]
  /** The number of checkpoints that were compared with anchors. */
  readonly anchored: number
  /** The errors found, in audit log order. */
  readonly wrong: readonly VerificationFinding[]
  /** Remarks that are not errors, such as a run without a seal or an unknown key. */
  readonly notes: readonly VerificationFinding[]
}

/** True if no tampering was found, but that proves nothing, because a key is known only from the audit log. */
export const hasUnknownKey = ({ ok, wrong }: Verification): boolean => !ok && wrong.length === 0

export interface VerificationFinding {
  readonly run?: string
  readonly workflow?: string | undefined
  /** The event's sequence number. */
  readonly seq?: number
  /** The checkpoint's sequence number. */
  readonly checkpoint?: number
  /** Set in the note on a run whose Temporal history has steps that the audit log lacks. */
  readonly incomplete?: true
  /** Set in the note on events that no seal covers. `late` events follow a seal. */
  readonly unsealed?: 'active' | 'finished' | 'late'
  /** A description of the problem, as a full sentence. */
  readonly message: string
}
