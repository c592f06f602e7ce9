// Reads the requests that a temporary etcd has accepted. Everything that changes its state, with or without a new
// revision, is an entry of its Raft log. Source: etcd 3.4 to 3.7, raft_internal.proto; go.etcd.io/raft, raft.proto.
import { createHash } from 'node:crypto'
import { shellScript } from '../../../common/shell-script.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { streamOutput } from '../../../host/ssh/streams.ts'
import { decodeMessage, protobufFields, frameAt, walRecord } from '../host/wal-head.ts'

/** `none` is a read or etcd's own bookkeeping. The names of single requests are those of their gRPC methods. */
export type LoggedKind =
  | 'none'
  | 'Put'
  | 'DeleteRange'
  | 'Txn'
  | 'Compact'
  | 'LeaseGrant'
  | 'LeaseRevoke'
  | 'Alarm'
  | 'MemberUpdate'
  | 'membership'
  | 'auth'
  | 'other'

export interface LoggedRequest {
  readonly index: number
  readonly kind: LoggedKind
  /** True if etcd recorded a user, as it does for every client with a certificate. */
  readonly hasUser: boolean
  /** The lease of a grant or revocation, in decimal. */
  readonly lease?: string
  /** The TTL of a grant. */
  readonly seconds?: number
  /** The last key that a transaction would read if it failed. */
  readonly tag?: string
  /** The SHA-256 of a request, unless it is a grant or revocation. */
  readonly digest?: string
}

/** The WAL directory of a temporary etcd, and the one that it was copied from; "" if etcd started from a snapshot. */
export type AddedLog = Readonly<Record<'log' | 'source', string>>

export async function readAddedLog(
  host: RemoteHost,
  { log, source }: AddedLog,
  signal: AbortSignal,
): Promise<readonly LoggedRequest[]> {
  const reader = requestReader()
  const argv = ['sh', '-c', script, 'added-log', log, source]
  for await (const chunk of streamOutput(host, argv, `The log of the temporary etcd on ${host.name}`, signal))
    if (!reader.take(chunk)) break
  return reader.requests
}

/** Parses the output of `throwaway_log`, which omits the zeros at the end. */
export function requestsIn(hex: string): readonly LoggedRequest[] {
  const reader = requestReader()
  reader.take(Buffer.concat([Buffer.from(hex, 'hex'), Buffer.alloc(16)]))
  return reader.requests
}

const entryRecord = 2n

/** Parses frames in chunks, and keeps no keys or values. `take` returns false after the last frame. */
function requestReader() {
  const requests: LoggedRequest[] = []
  let [chunks, missing]: [Buffer[], number] = [[], 0]
  const take = (chunk: Buffer): boolean => {
    chunks.push(chunk)
    missing -= chunk.length
    if (missing > 0) return true
    const bytes = Buffer.concat(chunks)
    for (let at = 0; ;) {
      const frame = frameAt(bytes, at)
      if (typeof frame === 'number') [chunks, missing] = [[bytes.subarray(at)], frame]
      if (typeof frame !== 'object') return frame !== 'end'
      const { type, data } = walRecord(frame.bytes)
      const entry = type === entryRecord && data ? decodeMessage(data) : undefined
      // What cannot be read may be a write.
      if (!decodeMessage(frame.bytes).isWhole || entry?.isWhole === false)
        requests.push({ index: Number(entry ? numberIn(entry.fields, 3) : 0), hasUser: false, kind: 'other' })
      else if (entry) requests.push(requestOf(entry.fields))
      at = frame.next
    }
  }
  return { take, requests }
}

type Message = ReturnType<typeof protobufFields>

function bytesIn(message: Message, field: number): Buffer {
  const value = message.get(field)
  return Buffer.isBuffer(value) ? value : Buffer.alloc(0)
}

function numberIn(message: Message, field: number): bigint {
  const value = message.get(field)
  return typeof value === 'bigint' ? BigInt.asIntN(64, value) : 0n
}

const messageIn = (message: Message, field: number): Message => protobufFields(bytesIn(message, field))

const headerField = 100

function requestOf(entry: Message): LoggedRequest {
  const [index, request] = [Number(numberIn(entry, 3)), messageIn(entry, 4)]
  if (numberIn(entry, 1) !== 0n) return { index, hasUser: false, kind: kindOfConfChange(request) }
  // A new leader appends an empty entry.
  if (bytesIn(entry, 4).length === 0) return { index, hasUser: false, kind: 'none' }
  if (!request.has(headerField)) return { index, hasUser: false, kind: kindOfV2(request) }
  const hasUser = bytesIn(messageIn(request, headerField), 2).length > 0
  const [field = 0, ...more] = [...request.keys()].filter((one) => one !== headerField && one !== 1)
  const [kind, body] = [more.length > 0 ? 'other' : kindOf(field, hasUser), messageIn(request, field)]
  const common = { index, hasUser, kind }
  if (kind === 'LeaseGrant')
    return { ...common, seconds: Number(numberIn(body, 1)), lease: String(numberIn(body, 2)) }
  if (kind === 'LeaseRevoke') return { ...common, lease: String(numberIn(body, 1)) }
  const digest = createHash('sha256').update(bytesIn(request, field)).digest('base64')
  if (kind === 'Txn')
    return { ...common, digest, tag: bytesIn(messageIn(messageIn(body, 3), 1), 1).toString() }
  // Action 0 lists the alarms.
  return kind === 'Alarm' && numberIn(body, 1) === 0n ? { ...common, kind: 'none' } : { ...common, digest }
}

const writes: Readonly<Record<number, LoggedKind>> = {
  4: 'Put',
  5: 'DeleteRange',
  6: 'Txn',
  7: 'Compact',
  8: 'LeaseGrant',
  9: 'LeaseRevoke',
  10: 'Alarm',
}
/** A range, a login, and the queries of the authentication status, users and roles. */
const reads: ReadonlySet<number> = new Set([3, 1012, 1013, 1102, 1106, 1107, 1202])
/** A lease checkpoint, the cluster's version, the member's name and client URLs, and the end of a downgrade. */
const bookkeeping: ReadonlySet<number> = new Set([11, 1300, 1301, 1302])

function kindOf(field: number, hasUser: boolean): LoggedKind {
  if (reads.has(field) || (bookkeeping.has(field) && !hasUser)) return 'none'
  return writes[field] ?? (field >= 1000 && field < 1300 ? 'auth' : 'other')
}

const updateNode = 2n

/** Only a client's request has an ID. The changes of `--force-new-cluster` and of a restore have none. */
const kindOfConfChange = (change: Message): LoggedKind =>
  numberIn(change, 1) === 0n ? 'none' : numberIn(change, 2) === updateNode ? 'MemberUpdate' : 'membership'

/** Before 3.6, etcd does its bookkeeping with v2 requests. Source: `publish` and `sync` in etcdserver/server.go. */
function kindOfV2(request: Message): LoggedKind {
  const call = `${bytesIn(request, 2).toString()} ${bytesIn(request, 3).toString()}`
  return /^(SYNC |PUT \/0\/(version|members\/[\da-f]+\/attributes))$/.test(call) ? 'none' : 'other'
}

const script = `${shellScript('etcd/access/temporary/added-log-function.sh')}\nadded_log "$@"`
