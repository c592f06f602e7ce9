import { expect, test } from '@jest/globals'
import { trialSettings } from './trial-settings.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

test.each([
  [{ 'listen-peer-urls': 'http://10.0.0.1:2380' }, 'unix'],
  [{ 'listen-peer-urls': 'https://10.0.0.1:2380', 'peer-auto-tls': 'true' }, 'unixs'],
  [{ 'listen-peer-urls': 'http://10.0.0.1:2380', 'peer-cert-file': '/pki/peer.crt' }, 'unixs'],
])('beside clients with TLS, the peers of %j are tried with %s', (settings, scheme) => {
  const tried = trialSettings(new Map(Object.entries(settings)), { scheme: 'https' } as EtcdLayout)
  expect(tried['listen-peer-urls']).toBe(`${scheme}://127.0.0.1:2`)
})
