import { keyNames } from '../../access/client/key-names.ts'
import type { WalEntry, WalSegment } from '../../access/host/wal-end.ts'
import { protobufFields } from '../../access/host/wal-head.ts'

/** How the committed entries of a copy relate to the log of the served data. */
export interface LogComparison {
  /** True if the logs have different entries at the same index. */
  readonly conflicts: boolean
  /** True if the copy has writes of its own, or parted from the other log before its first entry that was read. */
  readonly mayHaveWrites: boolean
  /** The writes that only the copy has, and the keys of the latest ones. */
  readonly writes: number
  readonly keys: readonly string[]
  /** True if the copy left by changing its membership, as a start with force-new-cluster does. */
  readonly hasLeft: boolean
  /** True if the served data continues shared writes, and has had more writes than the copy since then. */
  readonly isOvertaken: boolean
  /** True if the copy's own writes began after those of the other log, which is therefore the original, unless it was forced. */
  readonly isYounger: boolean
  /** The index of the first entry that only the copy has. */
  readonly partsAt: number
}

/**
 * Compares two logs. Returns undefined if they have no index in common. In one history, a committed entry is identical
 * in every log (the Raft paper, section 5.4.3). A cluster that started again repeats terms and indexes, but not the
 * contents, because each request has an ID with a timestamp (etcd, pkg/idutil). `withUncommitted` also counts
 * writes that may have been acknowledged, but that a restore from the copy would drop.
 */
export function compareLogs(
  copy: WalSegment,
  served: WalSegment,
  withUncommitted = false,
): LogComparison | undefined {
  const theirs = new Map(served.entries.map((entry) => [entry.index, entry]))
  const last = Math.max(served.end.index, served.end.commit)
  const [shared, own]: [WalEntry[], WalEntry[]] = [[], []]
  // One term has one leader, so an entry that differs within it is of another history even if it is not committed.
  // The exception is force-new-cluster, which replaces uncommitted entries with removals of the same term.
  const isComparable = ({ index, term }: WalEntry) => {
    const other = theirs.get(index)
    return index <= copy.end.commit || (withUncommitted && other?.term === term && !other.changesMembers)
  }
  // Each member generates the entries of term 1 itself, from its initial cluster.
  for (const entry of copy.entries.filter((one) => isComparable(one) && one.term > 1)) {
    const other = theirs.get(entry.index)
    if (entry.index > last) own.push(entry)
    // A later leader may still replace an uncommitted entry of another term.
    else if (other && (other.index <= served.end.commit || other.term === entry.term))
      (other.data.equals(entry.data) ? shared : own).push(entry)
    // But not by this one, once the logs have parted.
    else if (other && own.length > 0 && !other.data.equals(entry.data)) own.push(entry)
  }
  const [first] = own
  if (!first && shared.length === 0) return undefined
  const partsAt = first?.index ?? Infinity
  const before = shared.filter(({ index }) => index < partsAt)
  const writes = own.filter(isWrite).length
  const since = served.entries.filter((entry) => entry.index >= partsAt && isWrite(entry))
  const [ownStamp, theirStamp] = [own.find(isWrite), since[0]].map(stampOf)
  return {
    conflicts: partsAt <= last,
    mayHaveWrites: writes > 0 || before.length === 0,
    writes,
    keys: latestKeys(own),
    hasLeft: before.length > 0 && first?.changesMembers === true,
    isOvertaken: since.length > writes && before.some(isWrite),
    isYounger:
      theirs.get(partsAt)?.changesMembers !== true &&
      ownStamp !== undefined &&
      theirStamp !== undefined &&
      ownStamp > theirStamp,
    partsAt,
  }
}

/**
 * Applies the commit index that a running member reports. Its log lags, because a new commit index alone is not
 * flushed. Source: etcd's raft, `MustSync`.
 */
export const committedTo = (log: WalSegment, commit = 0): WalSegment => ({
  ...log,
  end: { ...log.end, commit: Math.max(log.end.commit, Math.min(commit, log.end.index)) },
})

/** True if a log starts with the cluster's first entry, and its writes from an index on account for every revision. */
export const hasAllRevisions = ({ entries }: WalSegment, revision: number, from: number): boolean =>
  entries[0]?.index === 1 &&
  entries.every((entry) => entry.index >= from || !isWrite(entry)) &&
  entries.filter(isWrite).length >= revision - 1

const mostKeys = 10

/** Returns the names of the keys that were written last, newest first. */
export function latestKeys(entries: readonly WalEntry[]): string[] {
  const names = new Set<string>()
  for (const entry of entries.toReversed()) {
    const key = keyOf(entry)
    if (key && names.add(keyNames([{ key }]).join()).size === mostKeys) break
  }
  return [...names]
}

/**
 * Field numbers of `InternalRaftRequest`, `TxnRequest` and `RequestOp`. Requests of the v2 API have no header.
 * Source: etcd 3.4 to 3.7, raft_internal.proto and rpc.proto in etcdserverpb.
 */
const request = { header: 100, put: 4, deleteRange: 5, txn: 6 }
const txn = { success: 2, failure: 3 }
const operation = { put: 2, deleteRange: 3, txn: 4 }
const keyField = 1

/** Returns the first of the given fields that a message has. */
function fieldIn(message: Buffer | undefined, ...numbers: readonly number[]): Buffer | undefined {
  const fields = message && protobufFields(message)
  return numbers.map((number) => fields?.get(number)).find((field) => Buffer.isBuffer(field))
}

const isWrite = ({ data, changesMembers }: WalEntry): boolean =>
  !changesMembers &&
  fieldIn(data, request.header) !== undefined &&
  fieldIn(data, request.put, request.deleteRange, request.txn) !== undefined

/**
 * Returns the low 48 bits of a request's ID: the time at which its member started, followed by a counter. Source: etcd
 * 3.4 to 3.7, `NewGenerator` in pkg/idutil/id.go.
 */
function stampOf(entry: WalEntry | undefined): bigint | undefined {
  const header = fieldIn(entry?.data, request.header)
  const id = header && protobufFields(header).get(1)
  return typeof id === 'bigint' ? BigInt.asUintN(48, id) : undefined
}

/** Returns the key that an entry writes or deletes. For a transaction, that is the key of its last operation. */
function keyOf(entry: WalEntry): Buffer | undefined {
  if (!isWrite(entry)) return undefined
  const outer = fieldIn(fieldIn(entry.data, request.txn), txn.success, txn.failure)
  const last = fieldIn(fieldIn(outer, operation.txn), txn.success, txn.failure) ?? outer
  const plain = fieldIn(entry.data, request.put, request.deleteRange)
  return fieldIn(plain ?? fieldIn(last, operation.put, operation.deleteRange), keyField)
}

/** Field numbers of `ConfChange`, and its type `ConfChangeRemoveNode`. Source: etcd's raft, raftpb/raft.proto. */
const change = { type: 2, nodeId: 3 }
const removal = 1n

/** True if a log has the committed removal of a member. A start with force-new-cluster removes all others. */
export const removesMember = ({ entries, end }: WalSegment, memberId: string): boolean =>
  entries.some(({ changesMembers, index, data }) => {
    const fields = changesMembers && index <= end.commit ? protobufFields(data) : undefined
    return fields?.get(change.type) === removal && fields.get(change.nodeId) === BigInt(`0x0${memberId}`)
  })
