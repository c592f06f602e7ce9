import { createHash } from 'node:crypto'

/** A member's data directory: a Raft log, and the database that results from applying it. */

/** An entry of the member list. `name` and `clientHost` are empty until the member has announced itself. */
export interface Listed {
  readonly id: string
  readonly name: string
  readonly peerHost: string
  readonly clientHost: string
  readonly isLearner: boolean
}

export type Change =
  | { readonly kind: 'none' }
  /** A put with a lease also takes the application's lock, which revokes the lease of the former holder. */
  | { readonly kind: 'put'; readonly key: string; readonly value?: string; readonly lease?: string }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'compact' }
  | { readonly kind: 'version'; readonly version: string }
  | { readonly kind: 'announce'; readonly id: string; readonly name: string; readonly clientHost: string }
  | { readonly kind: 'add'; readonly member: Listed }
  | { readonly kind: 'update'; readonly id: string; readonly peerHost: string }
  | { readonly kind: 'promote' | 'remove'; readonly id: string }

export interface Entry {
  readonly term: number
  readonly index: number
  /** Tells apart entries of different histories, like the ID of an etcd request. */
  readonly serial: number
  readonly change: Change
}

export interface KeyEvent {
  readonly key: string
  readonly revision: number
  /** Undefined for a deletion. */
  readonly value: string | undefined
}

export interface Database {
  /** The index of the last entry that it contains. */
  readonly applied: number
  readonly revision: number
  /** -1 if it has never been compacted. */
  readonly compacted: number
  readonly events: readonly KeyEvent[]
  readonly members: readonly Listed[]
  readonly removed: readonly string[]
  /** The lease of the application's lock; "" if no client can renew one. */
  readonly lease: string
  readonly clusterVersion: string
}

export interface Data {
  readonly clusterId: string
  readonly memberId: string
  /** The position before the first entry. */
  base: { readonly index: number; readonly term: number }
  log: readonly Entry[]
  term: number
  commit: number
  database: Database
  /** The database before the last entry with a key. A crash can go back to it, because etcd flushes in batches. */
  flushed: Database
  /** Grows with each write to the log file. */
  written: number
  lacksLog?: boolean
  isDamaged?: boolean
  /** The key of the run that restored it. */
  readonly madeBy?: string
}

export const emptyDatabase: Database = {
  applied: 0,
  revision: 1,
  compacted: -1,
  events: [],
  members: [],
  removed: [],
  lease: '',
  clusterVersion: '',
}

export const digestOf = (...parts: readonly (string | number)[]): string =>
  createHash('sha256').update(parts.join(' ')).digest('hex')

export const idOf = (...parts: readonly (string | number)[]): string => `a${digestOf(...parts).slice(0, 15)}`

export const lastOf = ({ log, base }: Data) => log.at(-1) ?? base

export const termAt = ({ log, base }: Data, index: number): number | undefined =>
  index === base.index ? base.term : log[index - base.index - 1]?.term

export const votersOf = ({ members }: Database): readonly Listed[] => members.filter((one) => !one.isLearner)

export const quorumOf = (database: Database): number => Math.floor(votersOf(database).length / 2) + 1

function withChange(database: Database, change: Change): Database {
  const { events, members, removed, revision } = database
  const editing = (id: string, fields: Partial<Listed>) => ({
    ...database,
    members: members.map((one) => (one.id === id ? { ...one, ...fields } : one)),
  })
  const writing = (key: string, value: string | undefined, lease = database.lease) => ({
    ...database,
    lease,
    revision: revision + 1,
    events: [...events, { key, value, revision: revision + 1 }],
  })
  switch (change.kind) {
    case 'none':
      return database
    case 'put':
      return writing(change.key, change.value ?? '', change.lease)
    case 'delete':
      return writing(change.key, undefined)
    case 'compact':
      return { ...database, compacted: revision }
    case 'version':
      return { ...database, clusterVersion: change.version }
    case 'announce':
      return editing(change.id, { name: change.name, clientHost: change.clientHost })
    case 'add':
      return { ...database, members: [...members.filter(({ id }) => id !== change.member.id), change.member] }
    case 'update':
      return editing(change.id, { peerHost: change.peerHost })
    case 'promote':
      return editing(change.id, { isLearner: false })
    case 'remove':
      return {
        ...database,
        members: members.filter(({ id }) => id !== change.id),
        removed: [...removed, change.id],
      }
  }
}

/** Commits and applies the entries up to an index. Entries that the database already has are skipped. */
export function commitTo(data: Data, index: number): void {
  data.commit = Math.max(data.commit, index)
  if (data.database.applied >= data.commit) return
  for (const entry of data.log)
    if (entry.index > data.database.applied && entry.index <= data.commit) {
      const before = data.database
      data.database = { ...withChange(before, entry.change), applied: entry.index }
      data.flushed = entry.change.kind === 'put' ? before : data.database
    }
}

export function append(data: Data, change: Change, serial: number): Entry {
  const entry = { term: data.term, index: lastOf(data).index + 1, serial, change }
  data.log = [...data.log, entry]
  data.written++
  return entry
}

/** A new commit index reaches the disk only with the next entry, or when etcd stops. Source: etcd's raft, `MustSync`. */
export const commitOnDisk = (data: Data): number =>
  Math.min(data.commit, lastOf(data).index - Number(data.log.length > 0 && lastOf(data).term > 1))

export function blankData(
  ids: Pick<Data, 'clusterId' | 'memberId' | 'madeBy'>,
  database = emptyDatabase,
): Data {
  const base = { index: 0, term: 0 }
  return { ...ids, base, log: [], term: 0, commit: 0, written: 1, database, flushed: database }
}

/**
 * Returns the data of a new cluster's member, empty or from a snapshot. The IDs follow from the peers and the token.
 * Source: etcd 3.6, `computeMemberID` and `genID` in membership; `saveWALAndSnap` in etcdutl/snapshot/v3_snapshot.go.
 */
export function foundingData(
  own: string,
  peers: Readonly<Record<string, string>>,
  token: string,
  restored?: { readonly database: Database; readonly madeBy?: string },
): Data {
  const members = Object.entries(peers).map(([name, peerHost]): Listed => {
    return { id: idOf(peerHost, token), name, peerHost, clientHost: '', isLearner: false }
  })
  const { database = emptyDatabase, ...mark } = restored ?? {}
  const ids = {
    clusterId: idOf(...members.map(({ id }) => id).toSorted()),
    memberId: idOf(peers[own] ?? '', token),
  }
  const data = {
    ...blankData({ ...ids, ...mark }, { ...database, applied: 0, members: [], removed: [] }),
    term: 1,
  }
  for (const member of members) append(data, { kind: 'add', member }, 0)
  commitTo(data, members.length)
  return restored ? { ...data, base: { index: members.length, term: 1 }, log: [] } : data
}

/**
 * Returns what a start with force-new-cluster makes of some data: it drops the entries that are not known to be
 * committed, and removes all other members. Source: etcd 3.6, `CommitedEntries` and `NewConfigChangeEntries` in
 * etcdserver/bootstrap.go.
 */
export function forcedAlone(given: Data): Data {
  const data = { ...given, log: given.log.filter(({ index }) => index <= given.commit) }
  commitTo(data, data.commit)
  data.database = { ...data.database, applied: data.commit }
  for (const { id } of data.database.members)
    if (id !== data.memberId) commitTo(data, append(data, { kind: 'remove', id }, 0).index)
  return data
}

/** Returns the keys that exist at a revision. */
export function keysAt({ events }: Database, revision = Infinity): ReadonlyMap<string, KeyEvent> {
  const keys = new Map<string, KeyEvent>()
  for (const event of events)
    if (event.revision > revision) break
    else if (event.value === undefined) keys.delete(event.key)
    else keys.set(event.key, event)
  return keys
}

export function hashAt({ events }: Database, revision: number): number {
  let hash = 17
  for (const event of events) {
    if (event.revision > revision) break
    hash = Math.imul(hash, 31) + event.revision
    for (let at = 0; at < event.key.length; at++) hash = (Math.imul(hash, 131) + event.key.charCodeAt(at)) | 0
  }
  return hash >>> 0
}

export const hasKey = ({ events }: Database, key: string): boolean => events.some((one) => one.key === key)

/** True if the database or the log has a key, committed or not. */
export const holdsKey = (data: Data, key: string): boolean =>
  (!data.isDamaged && hasKey(data.database, key)) ||
  (!data.lacksLog && data.log.some(({ change }) => change.kind === 'put' && change.key === key))
