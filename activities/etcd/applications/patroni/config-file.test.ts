import { expect, test } from '@jest/globals'
import { patroniConfigIn, withEtcdHosts } from './config-file.ts'

const edit = (text: string) =>
  withEtcdHosts(text, ['http://b:2379', 'http://[fd00::1]:2379'], ['http://a:2379'])
const [asText, asList] = ['"b:2379,[fd00::1]:2379"', '["b:2379", "[fd00::1]:2379"]']

test.each([
  ['etcd3:\n  hosts: a:2379,b:2379 # ours\nx: 010\n', `etcd3:\n  hosts: ${asText} # ours\nx: 010\n`],
  [
    'etcd3:\r\n  hosts:\r\n  - a\r\n  - b:2379 # stays\r\n  # next\r\n  username: u\r\n',
    `etcd3:\r\n  hosts:\r\n  - "[fd00::1]:2379"\r\n  - b:2379 # stays\r\n  # next\r\n  username: u\r\n`,
  ],
  ['\uFEFFetcd3: { hosts: [a], username: u }', `\uFEFFetcd3: { hosts: ${asList}, username: u }`],
  ['etcd3:\n  hosts: >-\n    a,\n    b\nname: n\n', `etcd3:\n  hosts: ${asText}\nname: n\n`],
  ['etcd:\n  host: a:2379\n', `etcd:\n  hosts: ${asText}\n`],
  ['etcd3: { hosts: a, use_proxies: yes }', `etcd3: { hosts: ${asText}, use_proxies: yes }`],
])('changes only the hosts in %j', (before, text) => {
  expect(edit(before)).toMatchObject({ ok: true, text })
  expect(edit(text)).toMatchObject({ ok: true, text })
})

test.each([
  'etcd3: { srv: example.org }',
  'etcd3: { hosts: lb, use_proxies: true }',
  'etcd3: { hosts: "[fd00::1], b" }',
])('leaves %j', (text) => expect(edit(text)).toMatchObject({ ok: true, text }))

test.each([
  '',
  'consul: {}',
  'etcd3: [',
  'etcd3: *gone',
  'etcd3: { hosts: &h a }\nb: *h',
  'etcd3: { hosts: a, hosts: c }',
])('refuses %j', (text) => expect(edit(text).ok).toBe(false))

test.each([
  ['scope: shop', '/service/shop/'],
  ['scope: 15\nnamespace: /pg/', '/pg/15/'],
  ['scope: shop\ncitus: { group: 0 }', '/service/shop/0/'],
  ['name: a', undefined],
])('the keys of %j', (text, prefix) => expect(patroniConfigIn(text)?.prefix).toBe(prefix))

test.each([
  [['etcd3: { hosts: a }', 'etcd3: { hosts: b }', 'etcd3: { port: 1 }'], ['b:1'], 1],
  [['etcd3: { hosts: a }', 'etcd3: { host: b }'], ['a:2379'], 0],
  [['etcd3: { hosts: a }', 'etcd3: { hosts: null, host: b }', 'name: n'], ['b:2379'], 1],
  [['etcd: { hosts: a }', 'etcd: null\netcd3: { hosts: b }'], ['b:2379'], 1],
])('merges the files of a directory: %j', (texts, hosts, hostsFile) =>
  expect(patroniConfigIn(...texts)).toMatchObject({ section: 'etcd3', hosts, hostsFile }),
)
