import { expect, test } from '@jest/globals'
import { renderForMatrix } from './render.ts'

test.each(['@a', '&', '"', '字', '😀', 'a.bc ', 'x\n'])('a long text of %j fits an event', (text) => {
  const lines = Array.from({ length: 500 }, () => ({ kind: 'text', spans: [text.repeat(500)] }) as const)
  const short = Array.from({ length: 20_000 }, () => ({ kind: 'item', spans: [text] }) as const)
  for (const message of [{ lines }, { lines: short }]) {
    const content = renderForMatrix(message)
    // An edit contains the start of the text twice.
    const bytes = Buffer.byteLength(JSON.stringify([content, content.body.slice(0, 1000)]))
    expect(bytes).toBeLessThan(64_000)
    expect(content.body.length).toBeGreaterThan(1000)
  }
})

test('blocks keep their columns, links their URL, and choices have a sign', () => {
  const { body, formatted_body: html } = renderForMatrix({
    lines: [
      { kind: 'title', spans: ['Moved'] },
      { kind: 'block', spans: ['NAME    HOST'] },
      { kind: 'block', spans: ['etcd-1  h1'] },
      {
        kind: 'text',
        spans: ['See ', { kind: 'link', text: 'the report', url: 'https://r.example/?a=1&b="2"' }],
      },
    ],
    choices: [{ word: 'yes', label: 'Do it' }],
  })
  expect(body).toBe(
    'Moved\nNAME    HOST\netcd-1  h1\nSee the report (https://r.example/?a=1&b="2")\n✅ Do it',
  )
  expect(html).toBe(
    '<strong>Moved</strong><pre><code>NAME    HOST\netcd-1  h1</code></pre>See <a href="https://r.example/?a=1&#38;b=&#34;2&#34;">the report</a><br>✅ Do it',
  )
})

test('paths, hosts and commands are code and paste exactly, from the HTML and from the plain text', () => {
  const { body, formatted_body: html } = renderForMatrix({
    lines: [
      { kind: 'text', spans: ['/b/demo.db on h1.example.org: ', { kind: 'code', text: '@quorate runs' }] },
    ],
  })
  expect(body).toBe('/b/demo.db on h1.example.org: @quorate runs')
  expect(html).toBe('<code>/b/demo.db</code> on <code>h1.example.org</code>: <code>@quorate runs</code>')
})
