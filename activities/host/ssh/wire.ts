// SSH's data types and packets. Source: RFC 4251, section 5, and RFC 4253, section 6.

/** A number is encoded as a uint32, and a string or buffer as a length-prefixed string. `raw` is written as is. */
export type WireField = number | string | Buffer | { readonly raw: Buffer }

export const byte = (value: number): WireField => ({ raw: Buffer.of(value) })

export function encoded(...fields: readonly WireField[]): Buffer {
  return Buffer.concat(
    fields.flatMap((field) => {
      if (typeof field === 'number') return [uint32(field)]
      if (typeof field === 'object' && 'raw' in field) return [field.raw]
      const bytes = typeof field === 'string' ? Buffer.from(field) : field
      return [uint32(bytes.length), bytes]
    }),
  )
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4)
  bytes.writeUInt32BE(value)
  return bytes
}

/** Reads the fields of a message in sequence. Throws `RangeError` when reading past the end. */
export class WireReader {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  /** The number of bytes read so far. */
  get at(): number {
    return this.#at
  }

  get ended(): boolean {
    return this.#at === this.#bytes.length
  }

  take(length: number): Buffer {
    if (this.#at + length > this.#bytes.length) throw new RangeError('an SSH message is truncated')
    return this.#bytes.subarray(this.#at, (this.#at += length))
  }

  byte(): number {
    return this.take(1).readUInt8()
  }

  number(): number {
    return this.take(4).readUInt32BE()
  }

  string(): Buffer {
    return this.take(this.number())
  }

  text(): string {
    return this.string().toString()
  }
}

const longestPacket = 256 * 1024

/** Splits a stream into length-prefixed packets. */
export class Packets {
  #rest: Buffer = Buffer.alloc(0)

  /** Returns the packets that this chunk completes. Throws `RangeError` for a packet larger than 256 KiB. */
  push(chunk: Buffer): readonly WireReader[] {
    const packets: WireReader[] = []
    let rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    while (rest.length >= 4) {
      const end = 4 + rest.readUInt32BE()
      if (end > longestPacket) throw new RangeError('an SSH packet is too long')
      if (rest.length < end) break
      packets.push(new WireReader(rest.subarray(4, end)))
      rest = rest.subarray(end)
    }
    this.#rest = rest
    return packets
  }
}
