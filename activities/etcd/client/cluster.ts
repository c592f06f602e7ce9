import type { Alarm, EtcdMember, KeyspaceHash, KeyValue, EndpointStatus, Membership } from './answers.ts'
import type { CallOptions } from './channel.ts'
import type { Keyspace } from './keyspace.ts'
import type { Route } from '../../host/ssh/race.ts'

/** The etcd client of one cluster. It has one endpoint for each host. */
export interface EtcdCluster {
  readonly name: string
  /** The hosts of the members, then the spares. */
  readonly hosts: readonly string[]
  /** Returns the client of the member on this host. Calls go to that member only. */
  endpoint(host: string): EtcdEndpoint
  /** Returns the body of an HTTP `GET` to a URL of the member on this host. Throws if there is none in time. */
  get(host: string, url: string, options?: CallOptions): Promise<string>
}

/**
 * The client of one member. Every call throws `EtcdError` on failure, and no change is sent twice. The default timeouts
 * are the cluster's `timeouts`. IDs are lower-case hex. A change that threw an `ambiguous` error may still
 * happen, so the caller reads the cluster's state again.
 * Source: etcd's API reference, services Cluster, Maintenance and KV.
 */
export interface EtcdEndpoint {
  readonly host: string
  readonly url: string
  /** The route of the last connection, or `undefined` if there was none. */
  route(): Route | undefined
  /** Returns the cluster version as this member sees it, or `undefined` if it does not answer. */
  clusterVersion(options?: CallOptions): Promise<string | undefined>
  status(options?: CallOptions): Promise<EndpointStatus>
  /** Returns the membership that the quorum agreed on if `linearizable`, or else the one that this member knows. */
  members(linearizable: boolean, options?: CallOptions): Promise<Membership>
  /** Reads a missing key through the quorum and returns the revision. Throws if there is no quorum. */
  readThroughQuorum(options?: CallOptions): Promise<{ readonly revision: number }>
  /** Reads a key through the quorum, at a revision (0: now). Returns `undefined` if the key does not exist. */
  key(key: Uint8Array, revision?: number, options?: CallOptions): Promise<KeyValue | undefined>
  /** Counts the keys with a prefix through the quorum, at a revision (0: now). */
  count(
    prefix: Uint8Array,
    revision?: number,
    options?: ScanOptions,
  ): Promise<{ readonly keys: number; readonly revision: number }>
  /** Writes a key and returns the new revision. */
  put(key: Uint8Array, value: Uint8Array, options?: CallOptions): Promise<{ readonly revision: number }>
  remove(key: Uint8Array, options?: CallOptions): Promise<{ readonly revision: number }>
  keyspace(signal: AbortSignal): Keyspace
  /** Returns true if authentication is enabled. */
  usesAuth(options?: CallOptions): Promise<boolean>
  alarms(options?: CallOptions): Promise<readonly Alarm[]>
  /** Returns the hash of all keys up to a revision (0: now). Reads the whole store. */
  hash(revision: number, options?: ScanOptions): Promise<KeyspaceHash>
  /** Sends this member's database, then its SHA-256. The default timeout is an hour. */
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
   * Adds an entry to the raft log that changes neither keys nor revision, by disarming an alarm that was never raised.
   * Observers are not called, because callers do this thousands of times.
   */
  lengthenLog(options?: CallOptions): Promise<void>
  /** Rewrites this member's database without free pages. The member answers no requests meanwhile. */
  defragment(options?: CallOptions): Promise<void>
  /** Needs etcd 3.5. `version` is the target version, such as 3.5.0, or "" to cancel. */
  downgrade(action: 'validate' | 'enable' | 'cancel', version: string, options?: CallOptions): Promise<void>
}

/** For a call that reads the whole store. Its default timeout grows with the size of the database. */
export type ScanOptions = CallOptions & { readonly dbSizeBytes?: number }

/**
 * Called and awaited before each call that changes the cluster. If it throws, the call is not sent. The function that
 * it returns is called when the call has ended.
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
  /** The error of a failed call. The change may still happen if `EtcdError.ambiguous` is true. */
  readonly error?: unknown
}
