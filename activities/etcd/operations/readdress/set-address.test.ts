import { expect, test } from '@jest/globals'
import { setAddress } from './set-address.ts'

const set = (text: string, address = '10.1.0.2') => setAddress(text, { host: 'h2', address })

test.each<[string, string, string]>([
  [
    'a host in braces',
    'hosts:\n  h1: { address: 10.0.0.1 }\n  h2: { address: 10.0.0.2 } # rack 2\n',
    'hosts:\n  h1: { address: 10.0.0.1 }\n  h2: { address: "10.1.0.2" } # rack 2\n',
  ],
  [
    'a host in lines',
    'hosts:\n  h2:\n    address: "10.0.0.2" # old\n    workDir: /x\n',
    'hosts:\n  h2:\n    address: "10.1.0.2" # old\n    workDir: /x\n',
  ],
  [
    'a host where etcd has an address of its own',
    'hosts:\n  h2: { address: admin.h2, etcd: { address: 10.0.0.2 } }\n',
    'hosts:\n  h2: { address: admin.h2, etcd: { address: "10.1.0.2" } }\n',
  ],
])('%s', (_what, before, after) => {
  expect(set(before)).toEqual({ ok: true, text: after })
  expect(set(after)).toEqual({ ok: true, text: after })
})

test.each([
  ['an unknown host', 'hosts: { h1: { address: a } }\n', /no host "h2"/],
  ['invalid YAML', 'hosts: [\n', /cannot be read/],
])('%s', (_what, text, message) => {
  expect(set(text)).toEqual({ ok: false, message: expect.stringMatching(message) })
})
