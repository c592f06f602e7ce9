import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import {
  amountText,
  bytesText,
  durationHint,
  durationRule,
  durationText,
  momentText,
  parseBytes,
  parseDuration,
} from './duration.ts'

test.each([
  ['10s', 10_000],
  ['1m30s', 90_000],
  ['500ms', 500],
  ['2h', 7_200_000],
  ['1d2h3m4s5ms', 93_784_005],
  ['1.5s', 1500],
  ['0s', 0],
  ['10m', 600_000],
  ['', undefined],
  ['10', undefined],
  ['s', undefined],
  ['1s1m', undefined],
  ['-1s', undefined],
  ['1 s', undefined],
  ['1h1h', undefined],
  ['99999999999s', undefined],
  ['constructor', undefined],
])('the duration %j is %j ms', (text, ms) => {
  expect(parseDuration(text)).toBe(ms)
})

test.each([
  ['30', 'Use 30s, 30m or 30ms.'],
  ['10 s', 'Use 10s.'],
  ['10S', 'Use 10s.'],
  ['5 min', 'Use 5m.'],
  ['90 Minutes', 'Use 1h30m.'],
  ['1 hour 30 min', 'Use 1h30m.'],
  ['1.5h', 'Use 1h30m.'],
  ['1,5 s', 'Use 1s500ms.'],
  ['2 days', 'Use 2d.'],
  ['500 msec', 'Use 500ms.'],
  ['soon', durationRule],
  ['10 parsecs', durationRule],
  ['ten s', durationRule],
  ['', durationRule],
])('the hint for %j is: %s', (text, hint) => {
  expect(parseDuration(text)).toBeUndefined()
  expect(durationHint(text)).toBe(hint)
})

test.each([
  ['duration', 10_000, '10s'],
  ['bytes', 67_108_864, '64 MiB'],
  ['integer', 10_000, '10000'],
])('an input of type %s that is %d reads %s', (type, value, text) => {
  expect(amountText(type, value)).toBe(text)
})

test.each([
  ['512B', 512],
  ['64MiB', 67_108_864],
  ['10GB', 10_000_000_000],
  ['1.5KiB', 1536],
  ['2 TiB', 2_199_023_255_552],
  ['', undefined],
  ['64', undefined],
  ['64mib', undefined],
  ['-1B', undefined],
  ['9999999999TiB', undefined],
  ['1toString', undefined],
])('the size %j is %j bytes', (text, bytes) => {
  expect(parseBytes(text)).toBe(bytes)
})

test('parsing a formatted duration returns the same number', () => {
  fc.assert(
    fc.property(fc.integer({ min: 0, max: 10 ** 12 }), (ms) => {
      expect(parseDuration(durationText(ms))).toBe(ms)
    }),
  )
})

test('parsing never throws', () => {
  fc.assert(
    fc.property(fc.string(), (text) => {
      const ms = parseDuration(text)
      const bytes = parseBytes(text)
      expect(ms === undefined || (Number.isSafeInteger(ms) && ms >= 0)).toBe(true)
      expect(bytes === undefined || (Number.isSafeInteger(bytes) && bytes >= 0)).toBe(true)
    }),
  )
})

test.each([
  [0, '0 B'],
  [1023, '1023 B'],
  [1024, '1 KiB'],
  [1536, '1.5 KiB'],
  [1_048_524, '1 MiB'],
  [123_456_789, '118 MiB'],
  [1_288_490_189, '1.2 GiB'],
])('%j bytes are formatted as %j', (bytes, text) => {
  expect(bytesText(bytes)).toBe(text)
})

test('a moment is formatted in UTC, without seconds', () => {
  expect(momentText(Date.UTC(2026, 2, 1, 14, 5, 59))).toBe('2026-03-01 14:05Z')
})
