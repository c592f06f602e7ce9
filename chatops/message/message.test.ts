import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { lineText, text } from '../../views/run/lines.ts'
import { inert, pagesOf } from './message.ts'

test.each([
  ['see https://evil.example/x', /https:\/\//],
  ['@room look', /@room/],
  ['<@U123>', /<@U/],
  ['evil.example', /evil\.example/],
  ['a\u202Eb', /\u202E/],
  ['a\u0007b\u001B[31m', /\p{Cc}/u],
])('%j becomes neither a mention nor a link', (text, harmful) => {
  expect(text).toMatch(harmful)
  expect(inert(text)).not.toMatch(harmful)
})

test.each([
  'etcd 3.6.16 on 10.0.0.12:2379',
  'line one\nline two',
  'h1$ rm -r /var/lib/etcd',
  '45 %, 1.2 GiB',
])('%j does not change', (text) => {
  expect(inert(text)).toBe(text)
})

test('all letters and digits stay', () => {
  fc.assert(
    fc.property(fc.string(), (text) => {
      const letters = (written: string): string => written.replace(/[^\p{L}\d]/gu, '')
      expect(letters(inert(text))).toBe(letters(text))
    }),
  )
})

test('the pages of a long message have all of its text, and each fits a chat message', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 0, max: 7000 }), { maxLength: 8 }), (sizes) => {
      const lines = sizes.map((size, at) => text(String(at).repeat(size)))
      const pages = pagesOf({ lines }).map((page) => page.lines.map(lineText).join(''))
      expect(pages.join('')).toBe(lines.map(lineText).join(''))
      expect(pages.filter(({ length }) => length > 2500)).toEqual([])
    }),
  )
})
