import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { escaped } from '../../workflows/interpreter/escaped.ts'
import { type Content, html, markupText } from './markup.ts'
import { inlineHtml, proseHtml } from './commonmark.ts'
import { quotedHtml } from './prose.ts'

const written = (content: Content) => markupText(html`${content}`)

test.each([
  ['Set `a<b` **now**', '<p>Set <code>a&lt;b</code><strong>now</strong></p>'],
  ['a\n\n- b\n- c', '<p>a</p><ul><li>b</li><li>c</li></ul>'],
  ['1. b', '<ol><li>b</li></ol>'],
  ['```sh\nls **\n```', '<pre>ls **\n</pre>'],
  ['[wiki](https://example.org/a)', '<p><a href="https://example.org/a" rel="noreferrer">wiki</a></p>'],
  ['[a](javascript:b)', '<p>[a](javascript:b)</p>'],
  ['[a](/runs)', '<p>[a](/runs)</p>'],
  ['<img src=a> <https://example.org>', '<p>&lt;img src=a&gt; &lt;https://example.org&gt;</p>'],
  ['![a](https://example.org/a)', '<p>!<a href="https://example.org/a" rel="noreferrer">a</a></p>'],
  ['# a', '<p><strong>a</strong></p>'],
  ['a\u202Eb &#x202E;', '<p>a‹202E›b ‹202E›</p>'],
])('%j', (markdown, expected) => {
  expect(written(proseHtml(markdown)).replace(/>\s+</g, '><').trim()).toBe(expected)
})

test('an interpolated value stays text', () => {
  const unit = fc.constantFrom(
    'a',
    '**',
    '`',
    '\\',
    '<',
    '&',
    '&lt;',
    '&#96;',
    '_',
    '!',
    '[a]',
    '(https://example.org)',
  )
  fc.assert(
    fc.property(fc.string({ unit, minLength: 1 }), (value) => {
      const [inserted, text] = [escaped(value, 1000), written(value)]
      expect(written(inlineHtml(`**${inserted}**`))).toBe(`<strong>${text}</strong>`)
      expect(written(inlineHtml(`\`${inserted}\``))).toBe(`<code>${text}</code>`)
      expect(written(inlineHtml(`[a]${inserted}`))).toBe(`[a]${text}`)
    }),
  )
})

test('an approver sees the backticks of a script', () => {
  expect(written(quotedHtml('rm `ls`; see `quorate runs`'))).toBe(
    'rm &#96;ls&#96;; see <code>quorate runs</code>',
  )
})
