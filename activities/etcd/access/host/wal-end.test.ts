import { expect, jest, test } from '@jest/globals'
import { fc } from '../../../../test/support/properties.ts'
import { checksum, walReader } from './wal-end.ts'

const varint = (value: number): Buffer => {
  const bytes: number[] = []
  for (let rest = BigInt(value); ; rest >>= 7n) {
    if (rest < 0x80n) return Buffer.from([...bytes, Number(rest)])
    bytes.push(Number(rest & 0x7fn) | 0x80)
  }
}
const field = (number: number, value: number): Buffer => Buffer.concat([varint(number << 3), varint(value)])
const data = (number: number, bytes: Buffer): Buffer =>
  Buffer.concat([varint((number << 3) | 2), varint(bytes.length), bytes])

/**
 * Builds a frame as etcd writes it: a header with the record and padding lengths, then the record, then the padding.
 */
const frame = (record: Buffer): Buffer => {
  const padding = (8 - (record.length % 8)) % 8
  const head = Buffer.alloc(8)
  head.writeBigUInt64LE(BigInt(record.length) | (padding === 0 ? 0n : BigInt(0x80 | padding) << 56n))
  return Buffer.concat([head, record, Buffer.alloc(padding)])
}
/** Builds a record, preceded by a checksum record from which its own checksum continues. */
const record = (type: number, body: Buffer): Buffer =>
  Buffer.concat([
    frame(Buffer.concat([field(1, 4), field(2, 7)])),
    frame(Buffer.concat([field(1, type), field(2, checksum(7, body)), data(3, body)])),
  ])
const entry = (term: number, index: number, size = 10): Buffer =>
  record(2, Buffer.concat([field(1, 0), field(2, term), field(3, index), data(4, Buffer.alloc(size, 1))]))
const state = (term: number, commit: number): Buffer =>
  record(3, Buffer.concat([field(1, term), field(2, 5), field(3, commit)]))
const zeros = Buffer.alloc(4096)
const path = '/d/member/wal/0000000000000003-0000000000000064.wal'

function readIn(bytes: Buffer, chunk: number) {
  const reader = walReader(path)
  for (let at = 0; at < bytes.length; at += chunk) if (!reader.take(bytes.subarray(at, at + chunk))) break
  return reader.end()
}

test('the end of a segment without entries follows from its name', () => {
  expect(readIn(Buffer.concat([record(4, Buffer.alloc(1)), zeros]), 100)).toEqual({
    term: 0,
    index: 99,
    commit: 0,
  })
})

test('the last entry counts, even if a new leader has replaced entries before it', () => {
  const log = [entry(2, 100), entry(2, 101), entry(2, 102), state(3, 100), entry(3, 101), zeros]
  expect(readIn(Buffer.concat(log), 50)).toEqual({ term: 3, index: 101, commit: 100 })
})

test.each([28, 500])('the log ends before a record that was written up to byte %i', (from) => {
  const torn = entry(2, 101, 900)
  torn.fill(0, from)
  expect(readIn(Buffer.concat([entry(2, 100), torn, zeros]), 64)).toEqual({ term: 2, index: 100, commit: 0 })
})

test('the size of the chunks does not affect the result', () => {
  const log = Buffer.concat([
    ...Array.from({ length: 40 }, (_, i) => entry(2, 100 + i, i * 13)),
    state(2, 138),
    zeros,
  ])
  fc.assert(
    fc.property(fc.integer({ min: 1, max: log.length }), (chunk) => {
      expect(readIn(log, chunk)).toEqual({ term: 2, index: 139, commit: 138 })
    }),
    { numRuns: 50 },
  )
})

test.each([
  ['a later leader', [entry(3, 101)], ['2/100', '3/101']],
  ['a snapshot from the leader', [record(5, field(1, 102)), state(3, 102)], ['2/100']],
  ['a commit beyond the log', [state(3, 500)], ['2/100']],
])('%s replaces the uncommitted entries', (_, later, kept) => {
  const reader = walReader(path)
  reader.take(Buffer.concat([entry(2, 100), state(2, 100), entry(2, 101), entry(2, 102), ...later, zeros]))
  expect(reader.entries.map(({ term, index }) => `${term}/${index}`)).toEqual(kept)
})

test('the checksum is CRC-32C, continued across records', () => {
  // RFC 3720, appendix B.4: 32 bytes of zeros.
  expect(checksum(checksum(0, Buffer.alloc(12)), Buffer.alloc(20))).toBe(0x8a_91_36_aa)
})

test('a damaged entry is left out, and the later ones are kept', () => {
  const reader = walReader(path)
  reader.take(Buffer.concat([entry(2, 100), entry(2, 101, 900).fill(2, 500, 501), entry(2, 102), zeros]))
  expect(reader.entries.map(({ index }) => index)).toEqual([100, 102])
})

test('a damaged length does not make the reader copy the segment again for every chunk', () => {
  const [reader, concat] = [walReader(path), jest.spyOn(Buffer, 'concat')]
  try {
    reader.take(Buffer.alloc(8, 0x11))
    for (let chunk = 0; chunk < 100; chunk++) reader.take(zeros)
    expect(concat).toHaveBeenCalledTimes(1)
  } finally {
    concat.mockRestore()
  }
})
