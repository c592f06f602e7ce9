import type { Alarm, EtcdMember, KeyspaceHash, EndpointStatus, Membership } from './answers.ts'
import type { CallOptions } from './channel.ts'
import type { Keyspace } from './keyspace.ts'
import type { Route } from '../../../host/ssh/race.ts'
import type { StoredKey } from './stored-key.ts'

/** The etcd client for one cluster, with one endpoint per host. */
export interface EtcdCluster {
  readonly name: string
  /** The members' hosts, followed by the spares. */
  readonly hosts: readonly string[]
  /** Returns the client for the member on this host. Calls go to that member only. */
  endpoint(host: string): EtcdEndpoint
  /** Sends an HTTP `GET` to the member on this host and returns the response body. Throws on timeout. */
  get(host: string, url: string, options?: CallOptions): Promise<string>
  /** Like `get`, but returns the time in the response, in Unix milliseconds, or NaN. */
  readDate(host: string, url: string, options?: CallOptions): Promise<number>
}

/**
 * The client for one member. Every call throws `EtcdError` on failure, and no change is sent twice. Timeouts default
 * to the cluster's `timeouts`. IDs are lowercase hex. A change that threw an `ambiguous` error may still be applied,
 * so the caller must read the cluster's state again.
 * Source: etcd's API reference, services Cluster, Maintenance and KV.
 */
export interface EtcdEndpoint {
  readonly host: string
  readonly url: string
  /** The route of the last connection, or `undefined` if there was none. */
  route(): Route | undefined
  /** Returns the cluster version as this member sees it, or `undefined` if it does not respond. */
  clusterVersion(options?: CallOptions): Promise<string | undefined>
  status(options?: CallOptions): Promise<EndpointStatus>
  /** Returns the membership agreed by the quorum if `linearizable`, otherwise this member's local view. */
  members(linearizable: boolean, options?: CallOptions): Promise<Membership>
  /** Does a linearizable read of a nonexistent key and returns the revision. Throws if there is no quorum. */
  readThroughQuorum(options?: CallOptions): Promise<{ readonly revision: number }>
  /**
   * Reads a key at a revision (0 for the current one). The read is linearizable by default. Returns `undefined` if the
   * key does not exist.
   */
  key(
    key: Uint8Array,
    revision?: number,
    options?: CallOptions & { readonly serializable?: boolean },
  ): Promise<StoredKey | undefined>
  /** Counts the keys with a prefix at a revision (0 for the current one), using a linearizable read. */
  count(
    prefix: Uint8Array,
    revision?: number,
    options?: ScanOptions,
  ): Promise<{ readonly keys: number; readonly revision: number }>
  /** Writes a key and returns the new revision. */
  put(key: Uint8Array, value: Uint8Array, options?: CallOptions): Promise<{ readonly revision: number }>
  remove(key: Uint8Array, options?: CallOptions): Promise<{ readonly revision: number }>
  /** With `serializable`, `list` and `pages` also work on a member without quorum. */
  keyspace(signal: AbortSignal, serializable?: boolean): Keyspace
  /** Returns true if authentication is enabled. */
  usesAuth(options?: CallOptions): Promise<boolean>
  alarms(options?: CallOptions): Promise<readonly Alarm[]>
  /** Returns the hash of all keys up to a revision (0 for the current one). Reads the entire store. */
  hash(revision: number, options?: ScanOptions): Promise<KeyspaceHash>
  /** Streams this member's database, followed by its SHA-256. The default timeout is one hour. */
  snapshot(options?: CallOptions): AsyncIterable<Uint8Array>
  addMember(
    peerUrls: readonly string[],
    learner: boolean,
    options?: CallOptions,
  ): Promise<{ readonly added: EtcdMember; readonly members: readonly EtcdMember[] }>
  removeMember(id: string, options?: CallOptions): Promise<readonly EtcdMember[]>
  updateMember(id: string, peerUrls: readonly string[], options?: CallOptions): Promise<readonly EtcdMember[]>
  promoteMember(id: string, options?: CallOptions): Promise<readonly EtcdMember[]>
  /** Makes another member the leader. Only the current leader accepts this call. */
  moveLeader(toId: string, options?: CallOptions): Promise<void>
  disarm(alarm: Alarm, options?: CallOptions): Promise<void>
  /** Deletes the history of all keys before a revision. */
  compact(revision: number, options?: CallOptions): Promise<void>
  /**
   * Appends a raft log entry that changes neither keys nor the revision, by disarming an alarm that was never raised.
   * Observers are not notified, because callers do this thousands of times.
   */
  lengthenLog(options?: CallOptions): Promise<void>
  /** Rewrites this member's database without its free pages. The member serves no requests in the meantime. */
  defragment(options?: CallOptions): Promise<void>
  /** Requires etcd 3.5 or later. `version` is the target version, such as 3.5.0, or "" to cancel. */
  downgrade(action: 'validate' | 'enable' | 'cancel', version: string, options?: CallOptions): Promise<void>
}

/** Options for a call that reads the entire store. The default timeout grows with the database size. */
export type ScanOptions = CallOptions & { readonly dbSizeBytes?: number }

/**
 * A callback that is awaited before each call that changes the cluster. If the callback throws, the call is not sent.
 * The callback returns a function that runs when the call has finished.
 */
export type ChangeObserver = (change: EtcdChange) => Promise<(end: ChangeEnd) => void | Promise<void>>

export interface EtcdChange {
  readonly host: string
  readonly call: string
  readonly request: object
}

export interface ChangeEnd {
  /** The duration of the call. */
  readonly ms: number
  /** The error, if the call failed. The change may still be applied if `EtcdError.ambiguous` is true. */
  readonly error?: unknown
}
