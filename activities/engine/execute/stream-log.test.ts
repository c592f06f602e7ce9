import { expect, test } from '@jest/globals'
import { fc } from '../../../test/support/properties.ts'
import { createSecrets } from '../../common/redact/secrets.ts'
import { longestLine } from './output-lines.ts'
import { outputLimits, type Segment, StreamLog } from './stream-log.ts'

const secrets = createSecrets()
secrets.add('TOKEN', 'hunter2-hünter2')
secrets.add('PAIR', 'first-half\nsecond-half')
const newLog = (spent = 0) => new StreamLog(secrets.byLine([['PIN', 'zq7x']]), { spent })
const linesIn = (segments: readonly Segment[]) => segments.flatMap(({ lines }) => lines)

const body = 'Q'.repeat(64)
const key = `-----BEGIN PRIVATE KEY-----\n${body}\n${body}\nQUJD\n-----END PRIVATE KEY-----\n`
const hiddenKey = '‹redacted private key›'

test.each<[string, string | Buffer, readonly string[]]>([
  ['line breaks of every kind', 'a\n\nb\r\n1%\r2%\rlast', ['a', '', 'b', '1%', '2%', 'last']],
  ['a secret', 'is hunter2-hünter2.\n', ['is ‹redacted TOKEN›.']],
  ['a short secret', '-pzq7x', ['-p‹redacted PIN›']],
  ['a secret of two lines', 'a first-half\nsecond-half b\n', ['a ‹redacted PAIR›', '‹redacted PAIR› b']],
  ['a secret with colours in it', '\u001b[31m\u001b[Khunter2\u001b[m-hünter2\n', ['‹redacted TOKEN›']],
  ['a password below its name', 'password:\n  abc\n', ['password:', '  ‹redacted password›']],
  ['a private key', `a\n${key}b\n`, ['a', ...Array<string>(5).fill(hiddenKey), 'b']],
  ['bytes that are not text', Buffer.from([0, 0xff, 0x41, 10]), ['\0\uFFFDA']],
])('the chunks of a stream do not affect its lines: %s', (_what, given, lines) => {
  const bytes = Buffer.from(given)
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 0, max: bytes.length })), (cuts) => {
      const at = [0, ...cuts.toSorted((left, right) => left - right), bytes.length]
      const log = newLog()
      const taken = at.slice(1).flatMap((end, index) => {
        // After a reconnection, some bytes arrive again.
        const from = Math.max(0, (at[index] ?? 0) - 2)
        log.push(from, bytes.subarray(from, end))
        return log.take(0)
      })
      const all = [...taken, ...log.finish(true)]
      expect(linesIn(all)).toEqual(lines)
      expect(all.flatMap(({ sizes }) => sizes).reduce((sum, size) => sum + size)).toBe(bytes.length)
    }),
  )
})

test('an unfinished line is left to the next reader of a job', () => {
  const log = newLog()
  log.push(0, Buffer.from('one\nhunter2'))
  expect(log.finish(false)).toEqual([{ from: 0, lines: ['one'], sizes: [4] }])
})

test.each([
  ['a line', ['ünter2\nnext\n']],
  ['a private key', [`${key.slice(40)}next\n`]],
  ['a private key that ends later', [`QQ\n${body}\n`, 'QUJD\n-----END PRIVATE KEY-----\nnext\n']],
])('after a gap, the rest of %s is left out', (_what, chunks) => {
  const log = newLog()
  log.push(0, Buffer.from('one\nhunter2-h'))
  for (const chunk of chunks) log.push(Math.max(100, log.end), Buffer.from(chunk))
  expect(log.finish(true)).toEqual([
    { from: 0, lines: ['one'], sizes: [4] },
    { from: log.end - 5, lines: ['next'], sizes: [5] },
  ])
})

test('a long line is cut, even inside a secret, and the end of the stream is marked', () => {
  const log = newLog()
  const start = 'x'.repeat(longestLine - 8)
  log.push(0, Buffer.from(`${start}hunter2-hünter2${'y'.repeat(100_000)}`))
  expect(log.finish(true)).toEqual([
    { from: 0, lines: [`${start}‹redacted TOKEN›`], sizes: [longestLine] },
    { from: log.end, lines: [], sizes: [] },
  ])
})

test('of a flood that lasts a day, the start, samples and the end are kept within the limit', () => {
  const log = newLog()
  const chunk = Buffer.from('a line of the flood, which is about as long as a line in a log\n'.repeat(200))
  const segments: Segment[] = []
  log.push(0, Buffer.from('first\n'))
  for (let second = 0; second < 86_400; second += 5) {
    log.push(log.end, chunk)
    segments.push(...log.take(second * 1000))
  }
  const whileRunning = segments.length
  log.push(log.end, Buffer.from('last\n'))
  segments.push(...log.finish(true))
  const lines = linesIn(segments)
  expect([lines[0], lines.at(-1), new Set(lines).size]).toEqual(['first', 'last', 3])
  expect(segments[whileRunning - 1]?.from).toBeGreaterThan(5 * outputLimits.whole)
  expect(JSON.stringify(segments).length).toBeLessThan(outputLimits.sampled + outputLimits.end)
})
