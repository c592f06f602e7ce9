import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { code, type Line, lineText, spanText, text, toned } from '../../views/run/lines.ts'
import { type Capacity, displayedLines, pagesOf } from './message.ts'

const capacity: Capacity = { most: 6000, sizeOf: (span) => spanText(span).length + 80 }

/** Shows code between angle quotes. */
const shown = (line: Line): string =>
  displayedLines({ lines: [line] }, capacity)
    .flatMap(({ spans }) => spans)
    .map((span) => (typeof span !== 'string' && span.kind === 'code' ? `‹${span.text}›` : spanText(span)))
    .join('')

test.each([
  'path: ‹/var/backups/demo-2027.db›',
  'Saved to ‹h1:/var/lib/etcd.old›, and (‹./a›).',
  'Point the clients at ‹https://db1.example.org:2379,https://10.0.0.2:2379›.',
  'etcd 3.6.16 on ‹10.0.0.12:2379› at 12:00:01, e.g. 1.2 GiB and/or 3 / 4',
  'the key "‹/registry/pods[0]›" of ‹etcd-recover-demo-kfwtz›',
  '‹@room› and ‹<@U123>›, ‹#ops:example.org›, ‹evil.example›, ‹mailto:a›',
  '**bold** `words` ‹link](https://evil.example)›',
  'line one\nline  two',
])('%j has its copyable parts as code, and no other change', (expected) => {
  expect(shown(text(expected.replace(/[‹›]/g, '')))).toBe(expected)
})

test('a command in backticks becomes code', () => {
  expect(shown(text('See `quorate show r --json`.'))).toBe('See ‹quorate show r --json›.')
})

test('invisible characters are removed from text, cannot hide a link, and are spelled out in code', () => {
  expect(shown(text('a\u202Eb\u0007 evil.\u2060example ', code('/a\u200Bb')))).toBe(
    'ab ‹evil.example› ‹/a\\u{200b}b›',
  )
})

test('any text keeps its characters, and has no mention or link outside code', () => {
  const unit = fc.constantFrom(...'ab1.:/@ (),"`[]'.split(''))
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 40 }), (written) => {
      const marked = shown(text(written))
      expect(marked.replace(/[‹›]/g, '')).toBe(written)
      expect(marked.replace(/‹[^›]*›/g, ' ')).not.toMatch(/@\w|:\/\/|\w\.[a-z]{2}/)
    }),
  )
})

test('a line about a loss stands out', () => {
  const [line] = displayedLines({ lines: [toned('bad', 'Data loss: 3 writes.')] }, capacity)
  expect(line?.spans).toEqual(['🔴 ', { kind: 'strong', text: 'Data loss: 3 writes.' }])
})

test('the pages of a long message have all of its text, and none is cut', () => {
  const line = fc.tuple(fc.constantFrom('x', 'a.bc ', '😀'), fc.integer({ min: 1, max: 4000 }))
  fc.assert(
    fc.property(fc.array(line, { maxLength: 4 }), (sizes) => {
      const lines = sizes.map(([unit, size]) => text(unit.repeat(size)))
      const pages = pagesOf({ lines }, capacity).flatMap((page) => displayedLines(page, capacity))
      expect(pages.map(lineText).join('')).toBe(lines.map(lineText).join(''))
    }),
    { numRuns: 20 },
  )
})
