import { createHash } from 'node:crypto'
import { pipeline, Readable, type Transform as Stream } from 'node:stream'
import { createGunzip, createInflate, createInflateRaw } from 'node:zlib'
import { bytesText } from '../../../../dsl/util/duration.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import { ActionError, isHostFailure } from '../../../common/failure.ts'
import type { Transform } from './age.ts'

/** Opens snapshots written by other tools. The format is detected from the content, never from the file name. */

type Chunks = AsyncIterable<Buffer>

export type Packing = 'age' | 'gzip' | 'zlib' | 'zip' | 'zstd'

/** Four times the largest quota that etcd recommends. Source: etcd's documentation, "System limits". */
const mostDatabaseBytes = 32 * 2 ** 30
/** bbolt grows the file 16 MiB ahead of its pages. Source: bbolt, `DefaultAllocSize`. */
const slackBytes = 256 * 2 ** 20
const mostPackings = 3

/**
 * Opens and unpacks a snapshot. `where` describes the file in messages. `decryption` is called only if the file is
 * encrypted. Returns the layers of compression and encryption, outermost first, and the total size of the database
 * pages in use, which is undefined if the content is not a database. Throws `ActionError`.
 */
export async function openSnapshot(file: Chunks, where: string, decryption: () => Promise<Transform>) {
  const source = file[Symbol.asyncIterator]()
  const close = async () => void source.return?.().catch(() => undefined)
  const packings: Packing[] = []
  try {
    let { head, all } = await peek({ [Symbol.asyncIterator]: () => source })
    for (let packing = packingOf(head); packing !== undefined; packing = packingOf(head)) {
      if (packings.push(packing) > mostPackings)
        throw new ActionError(
          `${where} has more than ${mostPackings} layers of compression or encryption. Unpack it first.`,
        )
      const inner = packing === 'age' ? (await decryption())(streamOf(all)) : unpackers[packing](all, head)
      ;({ head, all } = await peek(explained(inner, `${where} cannot be unpacked (${packing})`)))
    }
    const databaseBytes = databaseBytesIn(head)
    if (databaseBytes !== undefined && databaseBytes > mostDatabaseBytes)
      throw new ActionError(
        `${where} contains a database of ${bytesText(databaseBytes)}, which exceeds the limit of ${bytesText(mostDatabaseBytes)}.`,
      )
    return { packings, databaseBytes, content: all, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Sources: age-encryption.org/v1; RFC 1952; RFC 1950; PKWARE's APPNOTE, 4.3.7; RFC 8878. */
function packingOf(head: Buffer): Packing | undefined {
  const begins = (hex: string): boolean => head.toString('hex', 0, 4).startsWith(hex)
  if (head.toString('latin1', 0, 19) === 'age-encryption.org/') return 'age'
  if (begins('1f8b')) return 'gzip'
  if (['7801', '785e', '789c', '78da'].some(begins)) return 'zlib'
  if (begins('504b0304')) return 'zip'
  return begins('28b52ffd') ? 'zstd' : undefined
}

/**
 * Each of the first two pages has a 16-byte header followed by a magic number, with the page size at offset 24 and the
 * page count at offset 56. Source: bbolt, `Meta` in internal/common/meta.go.
 */
function databaseBytesIn(head: Buffer): number | undefined {
  const isMeta = (at: number): boolean => head.length >= at + 64 && head.readUInt32LE(at + 16) === 0xed0cdaed
  if (!isMeta(0)) return undefined
  const pageBytes = head.readUInt32LE(24)
  const pages = [0, pageBytes].filter(isMeta).map((at) => Number(head.readBigUInt64LE(at + 56)))
  return Math.max(...pages) * pageBytes
}

/**
 * A snapshot is a database, whose size is a multiple of 512 bytes, followed by its SHA-256. Source: etcdutl,
 * `copyAndVerifyDB`.
 */
export const lacksHash = (bytes: number): boolean => bytes % 512 === 0

export const cutOff = (where: string, bytes: number, databaseBytes: number): string =>
  `${where} is truncated: it has ${bytes} bytes, but its database needs ${databaseBytes}. Copy it again or choose another snapshot.`

/**
 * Streams a database, enforcing its size bounds. If the trailing hash is missing, `onBare` decides whether to append
 * one.
 */
export async function* asSnapshot(
  content: Chunks,
  { where, databaseBytes }: { readonly where: string; readonly databaseBytes: number },
  onBare: () => boolean,
): AsyncGenerator<Buffer> {
  const hash = createHash('sha256')
  let bytes = 0
  for await (const chunk of content) {
    bytes += chunk.length
    if (bytes > databaseBytes + slackBytes)
      throw new ActionError(
        `${where} unpacks to far more than the ${bytesText(databaseBytes)} of its database.`,
      )
    hash.update(chunk)
    yield chunk
  }
  if (bytes < databaseBytes) throw new ActionError(cutOff(where, bytes, databaseBytes))
  if (lacksHash(bytes) && onBare()) yield hash.digest()
}

/** Enough for two pages of the maximum size, or for a zip header. */
const headBytes = 2 * 65_536 + 64

async function peek(chunks: Chunks): Promise<{ readonly head: Buffer; readonly all: Chunks }> {
  const iterator = chunks[Symbol.asyncIterator]()
  const read: Buffer[] = []
  for (let bytes = 0; bytes < headBytes;) {
    const next = await iterator.next()
    if (next.done) break
    read.push(next.value)
    bytes += next.value.length
  }
  const head = Buffer.concat(read)
  const all = async function* () {
    yield head
    yield* { [Symbol.asyncIterator]: () => iterator }
  }
  return { head, all: all() }
}

async function* explained(chunks: Chunks, what: string): AsyncGenerator<Buffer> {
  try {
    yield* chunks
  } catch (cause) {
    throw isHostFailure(cause) ? cause : new ActionError(`${what}: ${messageOf(cause)}.`, { cause })
  }
}

export const streamOf = (chunks: AsyncIterable<Uint8Array> | readonly Buffer[]): Readable =>
  Readable.from(chunks, { objectMode: false })

const through = (chunks: Chunks, stream: Stream): Chunks =>
  pipeline(streamOf(chunks), stream, () => undefined)

const big = { chunkSize: 256 * 1024 }

const unpackers: Readonly<Record<Exclude<Packing, 'age'>, (chunks: Chunks, head: Buffer) => Chunks>> = {
  gzip: (chunks) => through(chunks, createGunzip(big)),
  zlib: (chunks) => through(chunks, createInflate(big)),
  zip: firstOfZip,
  zstd: unzstd,
}

/** k3s and RKE2 write a single deflated entry, with its size stored after it. A deflate stream marks its own end. */
async function* firstOfZip(chunks: Chunks, head: Buffer): AsyncGenerator<Buffer> {
  if (head.length < 30 || head.readUInt16LE(8) !== 8 || (head.readUInt16LE(6) & 1) === 1)
    throw new Error('its first entry must be the snapshot, deflated and without a password')
  let skip = 30 + head.readUInt16LE(26) + head.readUInt16LE(28)
  const entry = async function* () {
    for await (const chunk of chunks) {
      yield chunk.subarray(skip)
      skip = Math.max(0, skip - chunk.length)
    }
  }
  yield* through(entry(), createInflateRaw(big))
}

/** Uses fzstd because Node 20 has no built-in zstd support. */
async function* unzstd(chunks: Chunks, head: Buffer): AsyncGenerator<Buffer> {
  // Source: RFC 8878, 3.1.1.1.2. The `zstd` tool has the same limit by default.
  const [descriptor = 0, window = 0] = head.subarray(4)
  if ((descriptor & 0x20) === 0 && 10 + (window >> 3) > 27)
    throw new Error('its window is larger than 128 MiB')
  const { Decompress } = await import('fzstd')
  const ready: Buffer[] = []
  const decoder = new Decompress((chunk) => void (chunk.length > 0 && ready.push(Buffer.from(chunk))))
  for await (const chunk of chunks)
    // Push small slices: four bytes can expand to 128 KiB, and all output from a slice is held in memory at once.
    for (let at = 0; at < chunk.length; at += 1024) {
      decoder.push(chunk.subarray(at, at + 1024))
      yield* ready.splice(0)
    }
  decoder.push(new Uint8Array(), true)
  yield* ready
}
