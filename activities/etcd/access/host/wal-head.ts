import protobuf from 'protobufjs/minimal.js'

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

/**
 * Returns the varint and bytes fields of a protobuf message by number. Stops at a field of another type, or at a
 * damaged varint. A field whose length exceeds the message is kept, so that its record fails the checksum instead of
 * looking like the end of the log.
 */
export const protobufFields = (message: Buffer): Fields => decodeMessage(message).fields

type Fields = ReadonlyMap<number, bigint | Buffer>

/** Like `protobufFields`, and says whether the fields make up the whole message. */
export function decodeMessage(message: Buffer): { readonly fields: Fields; readonly isWhole: boolean } {
  const fields = new Map<number, bigint | Buffer>()
  const reader = protobuf.Reader.create(message)
  try {
    while (reader.pos < reader.len) {
      const tag = reader.uint32()
      const [number, wireType] = [tag >>> 3, tag & 7]
      if (wireType === 0) {
        const { high, low } = reader.uint64()
        fields.set(number, (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0))
      } else if (wireType === 2) {
        const length = reader.uint32()
        fields.set(number, message.subarray(reader.pos, reader.pos + length))
        reader.pos += length
      } else return { fields, isWhole: false }
    }
  } catch {
    return { fields, isWhole: false }
  }
  return { fields, isWhole: reader.pos === reader.len }
}
