import { expect, test } from '@jest/globals'
import { requestsIn } from './added-log.ts'

/** A frame of the WAL with an entry record, in hex. */
function frame(entry: string, length = entry.length / 2): string {
  const record = Buffer.concat([Buffer.of(0x08, 2, 0x1a, length), Buffer.from(entry, 'hex')])
  return Buffer.concat([Buffer.of(record.length, 0, 0, 0, 0, 0, 0, 0), record]).toString('hex')
}

test.each([
  ['the empty entry of a new leader', frame('08001807'), 'none'],
  ['an entry with an unknown wire type before its data', frame('0800180715000000002201ff'), 'other'],
  ['an entry that ends within a number', frame('080018072280'), 'other'],
  ['a record that is shorter than it says', frame('08001807', 9), 'other'],
])('the kind of %s', (_what, hex, kind) => {
  expect(requestsIn(hex)).toEqual([{ index: 7, hasUser: false, kind }])
})
