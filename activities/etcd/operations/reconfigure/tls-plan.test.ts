import { expect, test } from '@jest/globals'
import { type PlainMember, tlsPlan, whyNoRounds } from './tls-plan.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

const layout = (address: string): EtcdLayout => ({
  scheme: 'http',
  address,
  clientPort: 2379,
  peerPort: 2380,
  dataDir: '/data',
  binDir: '/bin',
  service: { manager: 'systemd', unit: 'etcd.service' },
  config: { format: 'environment', path: '/etc/etcd.env' },
})

function member(name: string, over: Readonly<Record<string, string>> = {}): PlainMember {
  const settings = {
    'listen-client-urls': `http://${name}:2379,http://127.0.0.1:2379`,
    'advertise-client-urls': `http://${name}:2379`,
    'listen-peer-urls': 'http://0.0.0.0:2380',
    'initial-advertise-peer-urls': `http://${name}:2380`,
    'initial-cluster': 'a=http://a:2380,b=http://b:2380',
  }
  const peerUrls = [over['initial-advertise-peer-urls'] ?? `http://${name}:2380`]
  const all = new Map(Object.entries({ ...settings, ...over }))
  return { name, host: name, layout: layout(name), settings: all, peerUrls }
}

/** Returns the member with the given changes applied to its configuration. */
const after = ({ name, settings }: PlainMember, ...changes: readonly Readonly<Record<string, string>>[]) =>
  member(name, Object.assign(Object.fromEntries(settings), ...changes))

const plain = [member('a'), member('b')]
const { byName, needs } = tlsPlan(plain, '/pki', true)

test('a cluster without TLS gets certificates first, and then its peers change', () => {
  expect(needs).toEqual({ trust: true, peers: true, clients: false })
  expect(tlsPlan(plain, '/pki', false).needs.clients).toBe(true)
  expect(byName['a']?.trust).toEqual({
    'cert-file': '/pki/server.crt',
    'key-file': '/pki/server.key',
    'trusted-ca-file': '/pki/ca.crt',
    'peer-cert-file': '/pki/peer.crt',
    'peer-key-file': '/pki/peer.key',
    'peer-trusted-ca-file': '/pki/ca.crt',
    'client-cert-auth': 'true',
    'peer-client-cert-auth': 'true',
    'listen-client-urls': 'http://a:2379,http://127.0.0.1:2379,https://a:2379,https://127.0.0.1:2379',
  })
})

test('etcd in a container gets the path that it sees', () => {
  const [first] = plain.map((each) => ({ ...each, mounts: { '/etc/etcd': '/conf' } }))
  const steps = tlsPlan(first ? [first] : [], '/etc/etcd/pki', true).byName['a']
  expect(steps?.trust).toMatchObject({
    'cert-file': '/conf/pki/server.crt',
    'peer-key-file': '/conf/pki/peer.key',
  })
})

test('the peers use TLS on the same ports', () => {
  expect(byName['b']?.peers).toEqual({
    'listen-peer-urls': 'https://0.0.0.0:2380',
    'initial-advertise-peer-urls': 'https://b:2380',
    'advertise-client-urls': 'https://b:2379',
    'initial-cluster': 'a=https://a:2380,b=https://b:2380',
  })
})

test('the change of the peers can be reverted', () => {
  const changed = plain.map((each) =>
    after(each, byName[each.name]?.trust ?? {}, byName[each.name]?.peers ?? {}),
  )
  const back = changed.map((each) => after(each, byName[each.name]?.peersBack ?? {}))
  const trusting = plain.map((each) => after(each, byName[each.name]?.trust ?? {}))
  expect(back).toEqual(trusting)
})

test('finally the client port only accepts TLS', () => {
  expect(byName['a']?.clients).toEqual({ 'listen-client-urls': 'https://a:2379,https://127.0.0.1:2379' })
  expect(byName['a']?.clientsBack['listen-client-urls']?.split(',').toSorted()).toEqual(
    byName['a']?.trust['listen-client-urls']?.split(',').toSorted(),
  )
})

test.each([
  ['http', '', false],
  ['http', 'http://a:2382', true],
  ['http', 'https://a:2382', true],
  ['https', 'http://a:2382', true],
  ['https', 'https://a:2382', false],
])('an %s client port with the HTTP listeners "%s" is refused: %s', (scheme, separate, isRefused) => {
  const own = member('a', { 'listen-client-urls': `${scheme}://a:2379`, 'listen-client-http-urls': separate })
  expect(whyNoRounds(own) !== undefined).toBe(isRefused)
})

test('finished rounds are not repeated', () => {
  const changed = plain.map((each) =>
    after(each, byName[each.name]?.trust ?? {}, byName[each.name]?.peers ?? {}),
  )
  expect(tlsPlan(changed, '/pki', true).needs).toEqual({ trust: false, peers: false, clients: false })
  expect(tlsPlan(changed, '/pki', false).needs).toEqual({ trust: false, peers: false, clients: true })
  const [first, second] = [changed[0] ?? member('a'), plain[1] ?? member('b')]
  expect(tlsPlan([first, second], '/pki', true).needs).toEqual({ trust: true, peers: true, clients: false })
})

test('a client port that also accepts plain connections is found wherever its URL stands', () => {
  const both = member('a', { 'listen-client-urls': 'https://a:2379,http://a:2379' })
  expect(tlsPlan([both], '/pki', false).needs.clients).toBe(true)
})

test('files in the present settings keep their paths', () => {
  const own = member('a', { 'peer-cert-file': '/etc/ssl/a.pem' })
  expect(tlsPlan([own], '/pki', true).byName['a']?.trust).toMatchObject({
    'peer-cert-file': '/etc/ssl/a.pem',
  })
})
