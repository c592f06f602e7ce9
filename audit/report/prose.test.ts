import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { escaped } from '../../workflows/interpreter/escaped.ts'
import { type Content, html, markupText } from './markup.ts'
import { inlineHtml, proseHtml, quotedHtml } from './prose.ts'

const written = (content: Content) => markupText(html`${content}`)

test.each([
  ['Set `a<b` **now**', '<p>Set <code>a&lt;b</code><strong>now</strong></p>'],
  ['a\n\n- b\n- c', '<p>a</p><ul><li>b\n</li><li>c</li></ul>'],
  ['1. b', '<ol><li>b</li></ol>'],
  ['```sh\nls **\n```', '<pre>ls **\n</pre>'],
  ['[wiki](https://example.org/a)', '<p><a href="https://example.org/a" rel="noreferrer">wiki</a></p>'],
  ['[a](javascript:b)', '<p>[a](javascript:b)</p>'],
])('%j', (markdown, expected) => {
  expect(written(proseHtml(markdown)).replace(/>\s+</g, '><')).toBe(expected)
})

test('an interpolated value stays text', () => {
  const unit = fc.constantFrom('a', '**', '`', '\\', '<', '&', '[a]', '(https://example.org)')
  fc.assert(
    fc.property(fc.string({ unit, minLength: 1 }), (value) => {
      expect(written(inlineHtml(`**${escaped(value, 1000)}**`))).toBe(`<strong>${written(value)}</strong>`)
    }),
  )
})

test('an approver sees the backticks of a script', () => {
  expect(written(quotedHtml('rm `ls`; see `quorate runs`'))).toBe(
    'rm &#96;ls&#96;; see <code>quorate runs</code>',
  )
})
