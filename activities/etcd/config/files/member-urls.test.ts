import { expect, test } from '@jest/globals'
import { memberSettings } from './member-settings.ts'
import { movedMemberUrls, newPeerUrl } from './member-urls.ts'
import { urlsIn } from '../formats/urls.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

const at = (address: string, more: Partial<EtcdLayout> = {}): EtcdLayout => ({
  scheme: 'https',
  address,
  clientPort: 2379,
  peerPort: 2380,
  dataDir: '/data',
  binDir: '/bin',
  service: { manager: 'systemd', unit: 'etcd.service' },
  config: { format: 'environment', path: '/etc/etcd.env' },
  ...more,
})
const [one, four] = [at('10.0.0.1'), at('10.0.0.4')]

test.each([
  ['one URL', 'https://10.0.0.1:2380', four, 'https://10.0.0.4:2380'],
  ['http beside https for clients', 'http://10.0.0.1:2380', four, 'http://10.0.0.4:2380'],
  [
    'a second port',
    'https://10.0.0.1:2380,http://10.0.0.1:7001',
    four,
    'https://10.0.0.4:2380,http://10.0.0.4:7001',
  ],
  ['a second address', 'https://10.0.0.1:2380,https://10.9.0.1:2380', four, 'https://10.0.0.4:2380'],
  ['a name of the old host', 'http://one.example:2380', four, 'http://10.0.0.4:2380'],
  [
    'loopback',
    'https://10.0.0.1:2380,http://localhost:7001',
    four,
    'https://10.0.0.4:2380,http://localhost:7001',
  ],
  [
    'another port there',
    'https://10.0.0.1:2380',
    at('10.0.0.4', { peerPort: 12_380 }),
    'https://10.0.0.4:12380',
  ],
  ['a host with a name', 'http://10.0.0.1:2380', at('four.example'), 'http://four.example:2380'],
  ['IPv6', 'https://10.0.0.1:2380', at('fd00::4'), 'https://[fd00::4]:2380'],
  ['none', '', four, 'https://10.0.0.4:2380'],
])('a move to another host with %s', (_what, before, to, after) => {
  expect(movedMemberUrls(urlsIn(before), { from: one, to, sameHost: false }, 'peerPort').join()).toBe(after)
})

test.each([
  [
    'two addresses stay',
    'https://10.0.0.1:2380,https://10.9.0.1:2380',
    one,
    'https://10.0.0.1:2380,https://10.9.0.1:2380',
  ],
  ['a name stays', 'http://one.example:2380', one, 'http://one.example:2380'],
  [
    'only the changed address moves',
    'https://10.0.0.1:2380,https://10.9.0.1:2380',
    four,
    'https://10.0.0.4:2380,https://10.9.0.1:2380',
  ],
  ['a former address is replaced', 'http://10.7.0.1:2380', one, 'http://10.0.0.1:2380'],
  ["etcd's default is replaced", 'http://localhost:2380', one, 'https://10.0.0.1:2380'],
])('on the same host, %s', (_what, before, to, after) => {
  expect(movedMemberUrls(urlsIn(before), { from: one, to, sameHost: true }, 'peerPort').join()).toBe(after)
})

test.each([
  [['http://10.0.0.1:2380', 'http://10.0.0.2:2380'], 'http://10.0.0.4:2380'],
  [['http://10.0.0.1:2380', 'https://10.0.0.2:2380'], 'https://10.0.0.4:2380'],
])('a new member beside %j gets %s', (peers, url) => {
  expect(newPeerUrl(four, peers)).toBe(url)
})

test('a member advertises its URLs in the initial cluster, and listens on each with its scheme', () => {
  const settings = memberSettings({
    member: 'm1',
    layout: four,
    base: four,
    state: 'existing',
    initialCluster: 'm1=http://10.0.0.4:2380,m1=http://10.0.0.4:7001,m10=http://10.0.0.2:2380',
    current: new Map([['advertise-client-urls', 'https://four.example:2379,http://127.0.0.1:4001']]),
  })
  expect(settings).toMatchObject({
    'initial-advertise-peer-urls': 'http://10.0.0.4:2380,http://10.0.0.4:7001',
    'listen-peer-urls': 'http://10.0.0.4:2380,http://10.0.0.4:7001',
    'advertise-client-urls': 'https://four.example:2379,http://127.0.0.1:4001',
  })
})
