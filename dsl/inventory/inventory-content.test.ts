import { expect, test } from '@jest/globals'
import { parse } from 'yaml'
import type { Values } from '../util/json.ts'
import { withContent } from './inventory-content.ts'

const text = `inventory: 1 # the first
defaults: { ssh: { user: ops } }
hosts:
  h1: { address: 10.0.0.1 } # rack 1
  h2:
    address: 10.0.0.2
    etcd:
      scheme: http

  # the end of the hosts
clusters:
  prod: # ours
    members: { m1: h1, m2: h2 }
    spares:
      - h3
`

test.each<[string, string, string]>([
  ['the same content changes nothing', '', ''],
  ['a changed value keeps its line and comment', '10.0.0.1 }', '10.0.0.9 }'],
  ['a new key in a map on one line', '10.0.0.1 }', '10.0.0.1, ssh: { port: 2222 } }'],
  [
    'new keys in maps on several lines',
    '      scheme: http\n',
    '      scheme: http\n    workDir: /srv\n  h3: { address: h3.example }\n',
  ],
  ['a list on several lines grows by a line', '- h3', '- h3\n      - h4'],
  ['a list on several lines that becomes empty', ':\n      - h3', ': []'],
  ['several removed and added keys on one line', 'm1: h1, m2: h2', 'm3: h3'],
  ['a removed key', 'm1: h1, ', ''],
  [
    'a new cluster',
    '      - h3\n',
    '      - h3\n  test:\n    members: { m1: h4 }\n    etcd:\n      scheme: https\n      config: { path: /etc/etcd }\n',
  ],
])('%s', (_what, before, after) => {
  const expected = text.replace(before, after)
  const content: Values = parse(expected)
  expect(withContent(text, content)).toEqual({ ok: true, text: expected })
})

test('a text that is no YAML is refused', () => {
  expect(withContent('a: [', {})).toMatchObject({
    ok: false,
    message: expect.stringContaining('cannot be read'),
  })
})
