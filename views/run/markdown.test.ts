import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { escaped } from '../../workflows/interpreter/escaped.ts'
import { markdownLines } from './markdown.ts'
import { lineText } from './lines.ts'

test.each([
  ['Move **etcd-1** to h4?', ['Move ', { kind: 'strong', text: 'etcd-1' }, ' to h4?']],
  ['2 ** 3', ['2 ', '** 3']],
  ['\\*\\*no\\*\\*', ['**no**']],
])('%s', (markdown, spans) => {
  expect(markdownLines(markdown)).toMatchObject([{ kind: 'text', spans }])
})

test('an escaped value stays as it is, and is never bold', () => {
  fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...'ab*\\<&>_`[]()@ '.split('')) }), (text) => {
      const [line] = markdownLines(`a ${escaped(text)} b`)
      expect(line?.spans.every((span) => typeof span === 'string')).toBe(true)
      expect(line && lineText(line)).toBe(`a ${text.replace(/\s+/g, ' ').trim()} b`)
    }),
  )
})
