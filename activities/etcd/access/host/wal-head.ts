/** The IDs of the member and the cluster that a data directory belongs to, in lower-case hex. */
export interface Identity {
  readonly memberId: string
  readonly clusterId: string
}

/**
 * Reads the identity from the first bytes of a write-ahead log segment. Every segment starts with a checksum record and
 * a metadata record. Returns undefined if there is no metadata.
 * Source: etcd `server/storage/wal` (frame: 8 bytes length and padding, then `walpb.Record`) and
 * `etcdserverpb.Metadata`, the same in 3.4 to 3.7.
 */
export function readIdentity(head: Buffer): Identity | undefined {
  const metadata = metadataIn(head)
  if (!metadata) return undefined
  const fields = protobufFields(metadata)
  const [memberId, clusterId] = [fields.get(1), fields.get(2)]
  if (typeof memberId !== 'bigint' || typeof clusterId !== 'bigint') return undefined
  return { memberId: memberId.toString(16), clusterId: clusterId.toString(16) }
}

const metadataType = 1n

function metadataIn(head: Buffer): Buffer | undefined {
  for (let frame = frameAt(head, 0); typeof frame === 'object'; frame = frameAt(head, frame.next)) {
    const { type, data } = walRecord(frame.bytes)
    if (type === metadataType) return data
  }
  return undefined
}

/** Returns the frame at an offset, the number of its bytes that the buffer lacks, or `end` if the log ends here. */
export function frameAt(
  segment: Buffer,
  at: number,
): { readonly bytes: Buffer; readonly next: number } | number | 'end' {
  if (at + 8 > segment.length) return at + 8 - segment.length
  const [length, padding] = frameLength(segment.readBigUInt64LE(at))
  if (length === 0) return 'end'
  const next = at + 8 + length + padding
  return next > segment.length
    ? next - segment.length
    : { bytes: segment.subarray(at + 8, at + 8 + length), next }
}

/** Decodes the length field. If the highest bit is set, the top byte contains the length of the padding. */
function frameLength(field: bigint): readonly [length: number, padding: number] {
  const top = Number(field >> 56n)
  return [Number(field & 0xff_ffff_ffff_ffffn), top >= 0x80 ? top & 0x7 : 0]
}

/** Decodes a `walpb.Record`. */
export function walRecord(frame: Buffer) {
  const fields = protobufFields(frame)
  const data = fields.get(3)
  return {
    type: fields.get(1),
    crc: Number(fields.get(2) ?? 0),
    data: Buffer.isBuffer(data) ? data : undefined,
  }
}

/** Returns the varint and bytes fields of a protobuf message by number. Stops at a field of another type. */
export function protobufFields(message: Buffer): ReadonlyMap<number, bigint | Buffer> {
  const fields = new Map<number, bigint | Buffer>()
  let rest = message
  while (rest.length > 0) {
    const tag = varint(rest)
    const value = tag && varint(rest.subarray(tag.size))
    if (!tag || !value) break
    const [number, kind] = [Number(tag.value >> 3n), Number(tag.value & 7n)]
    const start = tag.size + value.size
    if (kind === 0) fields.set(number, value.value)
    else if (kind === 2) fields.set(number, rest.subarray(start, start + Number(value.value)))
    else break
    rest = rest.subarray(kind === 2 ? start + Number(value.value) : start)
  }
  return fields
}

function varint(bytes: Buffer): { readonly value: bigint; readonly size: number } | undefined {
  let value = 0n
  for (const [index, byte] of bytes.subarray(0, 10).entries()) {
    value |= BigInt(byte & 0x7f) << BigInt(7 * index)
    if (byte < 0x80) return { value: BigInt.asUintN(64, value), size: index + 1 }
  }
  return undefined
}
