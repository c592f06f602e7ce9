import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { deflateSync, gzipSync } from 'node:zlib'
import { expect, test } from '@jest/globals'
import { Zip, ZipDeflate, zipSync } from 'fflate'
import { collect } from '../../../common/in-order.ts'
import { asSnapshot, openSnapshot } from './unpack.ts'

/** Builds a fake database. Only its first page is valid. */
function database(pages: number, claimed = pages): Buffer {
  const bytes = Buffer.alloc(pages * 4096, 'some pages ')
  bytes.writeUInt32LE(0xed0cdaed, 16)
  bytes.writeUInt32LE(4096, 24)
  bytes.writeBigUInt64LE(BigInt(claimed), 56)
  return bytes
}

const bare = database(100)
const snapshot = Buffer.concat([bare, createHash('sha256').update(bare).digest()])

/** Builds a zstd frame of raw blocks. Source: RFC 8878, 3.1.1. */
function zstd(content: Buffer, window = 0x50): Buffer {
  const parts: Buffer[] = [Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, window])]
  for (let at = 0; at < content.length; at += 65_536) {
    const [header, block] = [Buffer.alloc(3), content.subarray(at, at + 65_536)]
    header.writeUIntLE((block.length << 3) | Number(at + 65_536 >= content.length), 0, 3)
    parts.push(header, block)
  }
  return Buffer.concat(parts)
}

/** Builds a zip file with the size after the entry, as Go's archive/zip does. */
function streamedZip(content: Buffer): Buffer {
  const parts: Uint8Array[] = []
  const [zip, entry] = [new Zip((_, part) => parts.push(part)), new ZipDeflate('on-demand-node-1')]
  zip.add(entry)
  entry.push(content, true)
  zip.end()
  return Buffer.concat(parts)
}

async function unpacked(file: Uint8Array) {
  const chunks = Array.from({ length: Math.ceil(file.length / 7000) }, (_, at) =>
    Buffer.from(file.subarray(at * 7000, (at + 1) * 7000)),
  )
  const opened = await openSnapshot(Readable.from(chunks), 'It', () =>
    Promise.reject(new Error('not encrypted')),
  )
  const { packings, databaseBytes, content } = opened
  if (databaseBytes === undefined) return 'no database'
  let isBare = false
  const bytes = Buffer.concat(
    await collect(asSnapshot(content, { where: 'It', databaseBytes }, () => (isBare = true))),
  )
  return { packings, isBare, isRight: bytes.equals(snapshot) }
}

test.each<[string, Uint8Array, string[], boolean]>([
  ['etcdctl', snapshot, [], false],
  ['a copy of member/snap/db', bare, [], true],
  ['Gardener and kOps', gzipSync(snapshot), ['gzip'], false],
  ['Gardener with zlib', deflateSync(snapshot), ['zlib'], false],
  ['k3s and RKE2', streamedZip(snapshot), ['zip'], false],
  ['the tool zip', zipSync({ db: bare }), ['zip'], true],
  ['Talos', zstd(snapshot), ['zstd'], false],
  ['two tools', gzipSync(zstd(snapshot)), ['gzip', 'zstd'], false],
])('the file of %s becomes a snapshot', async (_tool, file, packings, isBare) => {
  expect(await unpacked(file)).toEqual({ packings, isBare, isRight: true })
})

test.each([Buffer.alloc(0), Buffer.from('a key'), gzipSync('a key')])(
  'other content is no database (%#)',
  async (file) => {
    expect(await unpacked(file)).toBe('no database')
  },
)

test.each<[string, () => Uint8Array, RegExp]>([
  [
    'is cut off at a page',
    () => bare.subarray(0, 8192),
    /truncated: it has 8192 bytes, but its database needs 409600/,
  ],
  ['is a cut gzip', () => gzipSync(snapshot).subarray(0, -20), /cannot be unpacked \(gzip\)/],
  ['is a cut zip', () => streamedZip(snapshot).subarray(0, 300), /cannot be unpacked \(zip\)/],
  ['is a cut zstd', () => zstd(snapshot).subarray(0, -20), /cannot be unpacked \(zstd\)/],
  ['is not deflated', () => zipSync({ db: bare }, { level: 0 }), /deflated and without a password/],
  ['needs a huge window', () => zstd(snapshot, 0xa0), /window is larger/],
  ['is packed again and again', () => gzipSync(gzipSync(gzipSync(gzipSync(bare)))), /more than 3 layers/],
  ['claims a huge database', () => database(1, 2 ** 24), /the limit of 32/],
  [
    'goes on far behind its database',
    () => Buffer.concat([gzipSync(bare), ...Array(33).fill(gzipSync(Buffer.alloc(2 ** 23)))]),
    /unpacks to far more/,
  ],
])('a file that %s is refused', async (_what, file, why) => {
  await expect(unpacked(file())).rejects.toThrow(why)
})
