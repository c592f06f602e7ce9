import { ActionError } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readBytes } from '../../../host/ssh/streams.ts'
import { protobufFields, frameAt, walRecord } from './wal-head.ts'
import { readOutput } from './ask.ts'

/** The Raft position at the end of a member's write-ahead log. */
export interface WalEnd {
  /** The term of the last entry; 0 if the newest segment has no entry yet. */
  readonly term: number
  /** The index of the last entry. */
  readonly index: number
  /** The last commit index in the newest segment; 0 if it has none. */
  readonly commit: number
}

export interface WalEntry {
  readonly term: number
  readonly index: number
  readonly changesMembers: boolean
  /** The request, which contains users' keys and values. */
  readonly data: Buffer
}

/** One file of a write-ahead log. Its entries up to `end.commit` are committed. */
export interface WalSegment {
  readonly end: WalEnd
  readonly entries: readonly WalEntry[]
}

/** Reads the segment that is closest to an index, by default the newest. Throws `ActionError` if there is no WAL. */
export async function readWalSegment(
  host: RemoteHost,
  log: string,
  signal: AbortSignal,
  index = Infinity,
): Promise<WalSegment> {
  const paths = (await readOutput(host, log, segmentsScript, [log])).split('\n').filter(Boolean)
  const path = paths.findLast((one) => indexBefore(one) < index) ?? paths[0]
  if (path === undefined) throw new ActionError(`${log} on ${host.name} contains no WAL.`)
  const reader = walReader(path)
  await readBytes(host, ['cat', '--', path], reader.take, signal)
  return { end: reader.end(), entries: reader.entries }
}

/** Parses a segment in chunks. `take` returns false after the last record. */
export function walReader(path: string) {
  const entries: WalEntry[] = []
  let chunks: Buffer[] = []
  let missing = 0
  let over = false
  let crc = 0
  let end: WalEnd = { term: 0, index: indexBefore(path), commit: 0 }
  return {
    take(chunk: Buffer): boolean {
      chunks.push(chunk)
      missing -= chunk.length
      // Chunks are joined only for a whole frame, because a damaged length can span the rest of the segment.
      if (missing > 0) return true
      const rest = Buffer.concat(chunks)
      let at = 0
      while (!over) {
        const frame = frameAt(rest, at)
        if (typeof frame === 'number') {
          missing = frame
          break
        }
        const record = walRecord(frame === 'end' ? noData : frame.bytes)
        // A damaged record is skipped, because its contents would look like a write that no other member has.
        const isDamaged = record.data !== undefined && checksum(crc, record.data) !== record.crc
        const next = isDamaged ? end : withRecord(end, record, entries)
        if (frame === 'end' || next === undefined) over = true
        else [end, at, crc] = [next, frame.next, record.crc]
      }
      chunks = [rest.subarray(at)]
      return !over
    },
    end: () => end,
    entries,
  }
}

type WalRecord = ReturnType<typeof walRecord>

const castagnoli = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82_f6_3b_78 : 0)
  return crc
})

/** Continues the CRC-32C of the previous record. Source: etcd 3.4 to 3.7, `encoder.encode` in wal/encoder.go. */
export function checksum(previous: number, data: Buffer): number {
  let crc = ~previous
  for (let at = 0; at < data.length; at++)
    crc = (castagnoli[(crc ^ (data[at] ?? 0)) & 0xff] ?? 0) ^ (crc >>> 8)
  return ~crc >>> 0
}

/** Returns the index that precedes a segment's first entry. The segment's name ends with the first entry's index. */
function indexBefore(path: string): number {
  const [, index] = /-([0-9a-f]{16})\.wal$/.exec(path) ?? []
  return index === undefined ? 0 : Math.max(0, Number.parseInt(index, 16) - 1)
}

const kinds = { entry: 2n, state: 3n, snapshot: 5n, others: [1n, 4n] } as const

const noData = Buffer.alloc(0)

/**
 * Applies a record to the log position and to `entries`. Returns undefined for an incomplete record, which marks the
 * end of the log. An entry replaces those from its index on, and a snapshot from the leader replaces the uncommitted
 * ones. Source: etcd 3.6, `WAL.ReadAll` in server/storage/wal/wal.go; go.etcd.io/raft, `raftLog.restore`.
 */
function withRecord(end: WalEnd, { type, data }: WalRecord, entries: WalEntry[]): WalEnd | undefined {
  if (kinds.others.some((other) => other === type)) return end
  if (!data && type !== kinds.snapshot) return undefined
  const fields = protobufFields(data ?? noData)
  const dropAfter = (last: number) =>
    void (entries.length = entries.findLastIndex(({ index }) => index <= last) + 1)
  if (type === kinds.entry) {
    const [term, index, request] = [number(fields.get(2)), number(fields.get(3)), fields.get(4)]
    dropAfter(index - 1)
    entries.push({
      term,
      index,
      changesMembers: number(fields.get(1)) !== 0,
      data: Buffer.isBuffer(request) ? request : noData,
    })
    return { ...end, term, index }
  }
  if (type === kinds.state) {
    const commit = number(fields.get(3))
    if (commit > end.index) dropAfter(end.commit)
    return { ...end, commit }
  }
  if (type !== kinds.snapshot) return undefined
  if (number(fields.get(1)) > end.commit) dropAfter(end.commit)
  return end
}

function number(field: bigint | Buffer | undefined): number {
  return typeof field === 'bigint' ? Number(field) : 0
}

const segmentsScript = String.raw`
[ ! -e "$1" ] || ls -- "$1/." >/dev/null || exit 1
for segment in "$1"/*.wal; do [ ! -f "$segment" ] || printf '%s\n' "$segment"; done`
