import type { Person } from '../../dsl/policy/person.ts'
import type { AuditEvent, NewEvent, RunBegan, RunEnded } from './event.ts'

/** The audit record. Its content never changes; `audit gc` removes whole runs and records that it did. */
export interface Store {
  /**
   * Writes events and numbers each within its run. Resolves once all are durable. Skips an event whose `id` the run
   * already has, so a failed call may be repeated. The blobs that the events refer to must exist. Throws `StoreError`;
   * the events may or may not have been written then.
   */
  append(events: readonly NewEvent[]): Promise<void>
  /** Stores content once and returns its sha256, hex. Throws `StoreError`. */
  putBlob(content: Uint8Array): Promise<string>
  blob(sha256: string): Promise<Uint8Array | undefined>
  /** Lists runs, newest first. */
  runs(query?: RunQuery): Promise<RunPage>
  /** Reads the events of a run in order. `run` is the run's key. */
  events(run: string): AsyncIterable<StoredEvent>
  /** Reads checkpoints, oldest first: all, or only those of `run`, or only those with a number above `after`. */
  checkpoints(run?: string, after?: number): AsyncIterable<StoredCheckpoint>
  close(): Promise<void>
}

/** The record cannot be read or written. The message names the record, the cause and the remedy. */
export class StoreError extends Error {
  override readonly name = 'StoreError'
}

export interface StoredEvent {
  readonly event: AuditEvent
  /** The hashed text of the event: canonical JSON. */
  readonly text: string
  /** sha256 over the previous event's hash (64 zeros for the first event), a newline and `text`; hex. */
  readonly hash: string
}

export interface RunQuery {
  /** The run's key or workflow ID. Several runs may have had the same workflow ID. */
  readonly run?: string | undefined
  readonly cluster?: string | undefined
  readonly runbook?: string | undefined
  /** Somebody who requested the run or decided in it. */
  readonly person?: string | undefined
  /** A `RunOutcome`, or `open` for runs that have not ended. */
  readonly outcome?: string | undefined
  /** The run began at this time or later; milliseconds since 1970. */
  readonly sinceMs?: number | undefined
  /** The run began before this time. */
  readonly untilMs?: number | undefined
  /** Text in the run's ID, runbook, cluster, reason or final message. */
  readonly text?: string | undefined
  /** Only runs of these kinds. */
  readonly among?: readonly RunKind[] | undefined
  readonly limit?: number | undefined
  /** `next` of the previous page. */
  readonly after?: string | undefined
}

/** A runbook on a cluster. `cluster` is "" for runs without one. */
export interface RunKind {
  readonly runbook: string
  readonly cluster: string
}

export interface RunPage {
  readonly runs: readonly RunRow[]
  /** The number of matching runs on all pages. */
  readonly total: number
  /** The `after` of the next page. Missing on the last page. */
  readonly next?: string
}

/** A run in a list. */
export interface RunRow {
  readonly run: string
  readonly workflow: string
  /** The time of the first event. */
  readonly beganMs: number
  /** Missing when no event tells how the run began. */
  readonly began?: RunBegan
  /** Set for an admitted run. It differs from `began` if a person has confirmed a request. */
  readonly requester?: Person
  /** Missing while the run is open or has not been collected. */
  readonly ended?: RunEnded
  readonly events: number
  /** The number of events that the run's last seal covers. */
  readonly sealed: number
  /** The reason for a hold: `audit gc` keeps the run. */
  readonly hold?: string
}

/** A signed statement about a run, and a link of the chain over all runs. */
export interface StoredCheckpoint {
  readonly checkpoint: Checkpoint
  /** The signed and hashed text: canonical JSON of the checkpoint. */
  readonly text: string
  /** sha256 over the previous checkpoint's hash, a newline and `text`; hex. */
  readonly hash: string
  /** Ed25519 over `text`, base64. */
  readonly signature: string
  /** SPKI, PEM. */
  readonly publicKey: string
}

/** A run is sealed at its end, removed after that, or held until it is released. */
export const checkpointKinds = ['sealed', 'removed', 'held', 'released'] as const

export interface Checkpoint {
  readonly v: 1
  /** Counts all checkpoints of the store from 1, without gaps. */
  readonly n: number
  readonly at: string
  /** The previous checkpoint's hash, so that the signature covers the chain. */
  readonly prev: string
  readonly kind: (typeof checkpointKinds)[number]
  readonly run: string
  readonly workflow: string
  /** The number of events that the checkpoint covers. */
  readonly seq: number
  /** The hash of the last of them. */
  readonly head: string
  /** The reason for a removal, a hold or a release. */
  readonly reason?: string
  /** The person who asked for it. */
  readonly by?: string
}

/** The hold on a run that no later checkpoint releases. `checkpoints` are those of the run, oldest first. */
export function activeHold(checkpoints: readonly Checkpoint[]): Checkpoint | undefined {
  const last = checkpoints.findLast(({ kind }) => kind === 'held' || kind === 'released')
  return last?.kind === 'held' ? last : undefined
}

/** The result of `verify`. */
export interface Verification {
  readonly ok: boolean
  readonly events: number
  readonly checkpoints: number
  /** The keys that signed: fingerprint (sha256 of the SPKI, hex) and whether the caller trusts the key. */
  readonly signers: readonly { readonly fingerprint: string; readonly trusted: boolean }[]
  /** The number of checkpoints that were compared with anchors. */
  readonly anchored: number
  /** Errors in the record, in its order. Empty when `ok`. */
  readonly wrong: readonly VerificationFinding[]
  /** Remarks that are not errors, such as a run without a seal or an unknown key. */
  readonly notes: readonly VerificationFinding[]
}

export interface VerificationFinding {
  readonly run?: string
  readonly workflow?: string | undefined
  /** The number of the event. */
  readonly seq?: number
  /** The number of the checkpoint. */
  readonly checkpoint?: number
  /** A sentence that tells what is wrong. */
  readonly message: string
}
