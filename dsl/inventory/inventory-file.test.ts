import { expect, test } from '@jest/globals'
import { readFileSync } from 'node:fs'
import type { Inventory } from './inventory.ts'
import { readInventory } from './inventory-file.ts'
import { printProblems } from '../yaml/print.ts'
import { clientUrl, peerUrl } from '../etcd/layout.ts'

const good = `inventory: 1
defaults:
  ssh: { user: ops, identity: keys/id, knownHosts: ~/.kh, via: h3 }
  workDir: /srv/quorate
  etcd:
    dataDir: /data/etcd
    service: { manager: script, start: [up], stop: [down], status: [st], enable: [en], disable: [dis] }
hosts:
  h1: { address: 10.0.0.1 }
  h2: { address: 10.0.0.2, ssh: { port: 2222, sudo: true }, etcd: { clientPort: 12379, service: { start: [other, up] } } }
  h3: { address: 10.0.0.3, workDir: /q }
clusters:
  demo:
    etcd: { scheme: https, config: { path: /etc/etcd.env } }
    members:
      m1: h1 # the first
      m2: h2
    spares: [h3]
`

const read = (text: string) =>
  readInventory({ file: 'inv.yaml', text, baseDirectory: '/etc/quorate', home: '/home/me' })

const inventory = (text: string): Inventory => {
  const result = read(text)
  if (!result.ok) throw new Error(printProblems(result.problems, new Map([['inv.yaml', text]])))
  return result.value
}

const findings = (text: string): readonly string[] => {
  const result = read(text)
  return result.ok ? [] : result.problems.map(({ code, from }) => `${code} ${from.line}:${from.column}`)
}

test('settings of a host override those of its cluster and the defaults', () => {
  const { hosts, clusters } = inventory(good)
  expect(hosts['h2']).toEqual({
    name: 'h2',
    address: '10.0.0.2',
    workDir: '/srv/quorate',
    ssh: {
      port: 2222,
      user: 'ops',
      identity: '/etc/quorate/keys/id',
      knownHosts: '/home/me/.kh',
      sudo: true,
      via: 'h3',
    },
  })
  expect(clusters['demo']?.etcd['h2']).toEqual({
    scheme: 'https',
    address: '10.0.0.2',
    clientPort: 12_379,
    peerPort: 2380,
    dataDir: '/data/etcd',
    binDir: '/usr/local/bin',
    service: {
      manager: 'script',
      start: ['other', 'up'],
      stop: ['down'],
      status: ['st'],
      enable: ['en'],
      disable: ['dis'],
    },
    config: { format: 'environment', path: '/etc/etcd.env' },
  })
})

test('an address of IPv6 has brackets in URLs only, however it is written', () => {
  for (const address of ['fd00::1', '[fd00::1]', 'FD00:0:0::0001']) {
    const { hosts, clusters } = inventory(good.replace('10.0.0.1', JSON.stringify(address)))
    expect(hosts['h1']?.address).toBe('fd00::1')
    const layout = clusters['demo']?.etcd['h1']
    expect(layout && clientUrl(layout)).toBe('https://[fd00::1]:2379')
  }
})

test('the host of a default via is connected to directly', () => {
  expect(inventory(good).hosts['h3']?.ssh.via).toBeUndefined()
})

test('every member and spare has a layout and URLs', () => {
  const { clusters } = inventory(good)
  const { members, spares, etcd } = clusters['demo'] ?? { members: {}, spares: [], etcd: {} }
  expect(Object.keys(etcd)).toEqual(['h1', 'h2', 'h3'])
  expect({ members, spares }).toEqual({ members: { m1: 'h1', m2: 'h2' }, spares: ['h3'] })
  expect(Object.values(etcd).map((layout) => `${clientUrl(layout)} ${peerUrl(layout)}`)).toEqual([
    'https://10.0.0.1:2379 https://10.0.0.1:2380',
    'https://10.0.0.2:12379 https://10.0.0.2:2380',
    'https://10.0.0.3:2379 https://10.0.0.3:2380',
  ])
})

test.each([
  ['.', '/etc/quorate'],
  ['./a/../b', '/etc/quorate/b'],
  ['../../x', '/x'],
  ['/abs', '/abs'],
  ['~/k', '/home/me/k'],
  ['~', '/home/me'],
  ['~other/k', '/etc/quorate/~other/k'],
])('the path %s of a key is %s', (path, absolute) => {
  expect(inventory(good.replace('keys/id', JSON.stringify(path))).hosts['h1']?.ssh.identity).toBe(absolute)
})

test.each([
  ['{ manager: systemd }', { manager: 'systemd', unit: 'etcd.service' }],
  ['{ sighup: true }', { manager: 'systemd', unit: 'etcd.service' }],
  ['{ sighup: false }', { manager: 'systemd', unit: 'etcd.service', sighup: false }],
  ['{ manager: docker, container: kv }', { manager: 'docker', container: 'kv' }],
  ['{ manager: supervise, directory: /service/etcd }', { manager: 'supervise', directory: '/service/etcd' }],
])('a service run by %s', (service, expected) => {
  const text = good
    .replace(/service: \{ manager: script.*\}/, `service: ${service}`)
    .replace(/, service: \{ start.*?\}/, '')
  expect(inventory(text).clusters['demo']?.etcd['h2']?.service).toEqual(expected)
})

test('the inventory in the tutorial is complete, and systemd is the default', () => {
  const [, example = ''] =
    /^ {3}```yaml\n(.*?)^ {3}```$/ms.exec(readFileSync('docs/tutorials/first-cluster.md', 'utf8')) ?? []
  const layout = inventory(example.replaceAll(/^ {3}/gm, '')).clusters['prod']?.etcd['h3']
  expect(layout).toMatchObject({
    service: { manager: 'systemd', unit: 'etcd.service' },
    config: { format: 'environment', path: '/etc/default/etcd' },
  })
})

test.each([
  ['container: kv', { manager: 'docker', container: 'kv' }],
  ['directory: /service/etcd', { manager: 'supervise', directory: '/service/etcd' }],
  ['unit: kv.service', { manager: 'systemd', unit: 'kv.service' }],
  ['manifest: /m/kv.yaml', { manager: 'static-pod', manifest: '/m/kv.yaml' }],
])('a service with %s alone', (key, service) => {
  const text = good
    .replace(/service: \{ manager: script.*\}/, `service: { ${key} }`)
    .replace(/, service: \{ start.*?\}/, '')
  expect(inventory(text).clusters['demo']?.etcd['h2']?.service).toEqual(service)
})

test.each([
  ['', '/etc/kubernetes/manifests/etcd.yaml'],
  [', manifest: /m/etcd.yaml', '/m/etcd.yaml'],
])('the manifest of a static pod holds the settings of etcd, whatever the defaults say', (more, path) => {
  const text = good
    .replace(/service: \{ manager: script.*\}/, 'config: { format: yaml, path: /etc/etcd.yaml }')
    .replace(/, service: \{ start.*?\}/, '')
    .replace('config: { path: /etc/etcd.env }', `service: { manager: static-pod${more} }`)
  expect(inventory(text).clusters['demo']?.etcd['h2']).toMatchObject({
    service: { manager: 'static-pod', manifest: path },
    config: { format: 'manifest', path },
  })
})

test('paths are relative to the inventory, and missing settings have defaults', () => {
  const more = `tls: { ca: pki/ca.crt, cert: ~/c.crt, key: /k.key }
    auth: { user: root, password: 'file:secret' }
    binaries: programs
    backup: { identity: age.txt, maxAge: 24h }
    etcd: { versionsDir: /opt/etcd, scheme`
  const demo = inventory(good.replace('etcd: { scheme', more)).clusters['demo']
  expect(demo).toMatchObject({
    tls: { ca: '/etc/quorate/pki/ca.crt', cert: '/home/me/c.crt', key: '/k.key' },
    auth: { user: 'root', password: 'file:/etc/quorate/secret' },
    binaries: '/etc/quorate/programs',
    backup: {
      places: [{ directory: '/var/lib/quorate/backups' }],
      recipients: [],
      identity: '/etc/quorate/age.txt',
      keepMs: 86_400_000,
    },
    after: { haproxy: [], kubeApiserver: [], hostsFile: [], prometheus: [] },
  })
  expect(demo?.etcd['h1']?.versionsDir).toBe('/opt/etcd')
})

test('SSH settings have defaults', () => {
  const { hosts } = inventory(good.replace(/^ {2}ssh: .*\n {2}workDir.*\n/m, ''))
  expect(hosts['h1']).toEqual({
    name: 'h1',
    address: '10.0.0.1',
    workDir: '/var/lib/quorate',
    ssh: {
      port: 22,
      user: 'root',
      identity: '/home/me/.ssh/id_ed25519',
      knownHosts: '/home/me/.ssh/known_hosts',
      sudo: false,
    },
  })
})

test.each([
  ['an unknown key', good.replace('workDir: /q', 'workdir: /q'), ['UNKNOWN_KEY 11:28']],
  ['an unknown key in an inner map', good.replace('clientPort', 'clientport'), ['UNKNOWN_KEY 10:69']],
  [
    'no hosts',
    good.replace(/^hosts:\n( .*\n){3}/m, ''),
    ['UNKNOWN_HOST 12:11', 'UNKNOWN_HOST 13:11', 'UNKNOWN_HOST 14:14'],
  ],
  ['a host without an address', good.replace('{ address: 10.0.0.1 }', '{}'), ['MISSING 9:7']],
  ['a path that is not absolute', good.replace('/data/etcd', 'data'), ['WRONG_VALUE 6:14']],
  ['an invalid port', good.replace('2222', '70000'), ['WRONG_VALUE 10:41']],
  ['a command that is a string', good.replace('[up]', 'up'), ['WRONG_TYPE 7:40']],
  ['an unknown service manager', good.replace('manager: script', 'manager: runit'), ['WRONG_VALUE 7:25']],
  ['a name with a space', good.replace('m1:', '"m 1":'), ['WRONG_VALUE 16:7']],
  ['an unknown host of a member', good.replace('m2: h2', 'm2: h22'), ['UNKNOWN_HOST 17:11']],
  [
    'a host named like a property of every object',
    good.replace('m2: h2', 'm2: valueOf'),
    ['UNKNOWN_HOST 17:11'],
  ],
  ['an unknown host of a spare', good.replace('[h3]', '[h4]'), ['UNKNOWN_HOST 18:14']],
  ['a host twice', good.replace('m2: h2', 'm2: h1'), ['HOST_TWICE 17:11']],
  ['a spare twice', good.replace('[h3]', '[h3, h3]'), ['HOST_TWICE 18:18']],
  ['a spare that is a member', good.replace('[h3]', '[h1]'), ['SPARE_IS_MEMBER 18:14']],
  ['a via with an unknown host', good.replace('via: h3', 'via: h5'), ['UNKNOWN_HOST 3:64']],
  [
    'a circle of vias',
    good.replace('{ address: 10.0.0.3, ', '{ address: 10.0.0.3, ssh: { via: h2 }, '),
    ['VIA 3:64', 'VIA 11:40'],
  ],
  ['a service without all its commands', good.replace(', disable: [dis]', ''), ['MISSING 13:3']],
  ['two members at one address', good.replace('10.0.0.2', '10.0.0.1'), ['SAME_ENDPOINT 17:11']],
  ['a spare at the address of a member', good.replace('10.0.0.3', '10.0.0.1'), ['SAME_ENDPOINT 18:14']],
  [
    'one address in two spellings',
    good.replace('10.0.0.1', 'etcd1.example.com').replace('10.0.0.2', 'ETCD1.example.com'),
    ['SAME_ENDPOINT 17:11'],
  ],
  ['a link-local address for etcd', good.replace('10.0.0.1', '"fe80::1%eth0"'), ['WRONG_VALUE 16:11']],
  ['a URL as an address', good.replace('10.0.0.1', 'https://10.0.0.1:2379'), ['WRONG_VALUE 9:18']],
  [
    'an address of etcd with a port',
    good.replace('scheme: https', 'address: "10.0.0.9:2379"'),
    ['WRONG_VALUE 14:22'],
  ],
  [
    'an invalid client of the firewall',
    good.replace(
      'etcd: { scheme',
      "after: { firewall: { path: /f, reload: [r], clients: [10.0.0.0/8, '10.0.0.1 }'] } }\n    etcd: { scheme",
    ),
    ['WRONG_VALUE 14:71'],
  ],
  [
    'one port for clients and peers',
    good.replace('clientPort: 12379', 'clientPort: 2380'),
    ['SAME_ENDPOINT 17:11'],
  ],
  [
    'an unknown host of a backup',
    good.replace('etcd: { scheme', 'backup: { host: h7 }\n    etcd: { scheme'),
    ['UNKNOWN_HOST 14:21'],
  ],
  [
    'an unknown host under after',
    good.replace('etcd: { scheme', 'after: { prometheus: [{ host: h7, path: /t }] }\n    etcd: { scheme'),
    ['UNKNOWN_HOST 14:35'],
  ],
  [
    'a certificate without its key',
    good.replace('etcd: { scheme', 'tls: { ca: ca.crt, cert: c.crt }\n    etcd: { scheme'),
    ['MISSING 14:24'],
  ],
  [
    'an invalid maxAge',
    good.replace('etcd: { scheme', 'backup: { maxAge: soon }\n    etcd: { scheme'),
    ['WRONG_VALUE 14:23'],
  ],
  [
    'a password that is not a reference',
    good.replace('etcd: { scheme', 'auth: { user: root, password: secret }\n    etcd: { scheme'),
    ['WRONG_VALUE 14:35'],
  ],
  ['a cluster without members', good.replace(/members:\n( {6}.*\n){2}/, 'members: {}\n'), ['MISSING 13:3']],
  [
    'a host in two clusters on the same ports',
    `${good}  second:\n    members: { x: h1 }\n`,
    ['SAME_ENDPOINT 20:19'],
  ],
  [
    'several at once',
    good.replace('m2: h2', 'm2: h9').replace('[h3]', '[h1, h8]'),
    ['UNKNOWN_HOST 17:11', 'SPARE_IS_MEMBER 18:14', 'UNKNOWN_HOST 18:18'],
  ],
])('%s', (_what, text, expected) => {
  expect(findings(text)).toEqual(expected)
})

const one = 'one: { members: { a: h1 }, spares: [h3] }'
test.each<[string, string, readonly string[]]>([
  ['share a spare', 'two: { members: { b: h4 }, spares: [h3] }', []],
  ['share a spare that one has taken', 'two: { members: { b: h3 }, spares: [h4] }', []],
  ['share a host', 'two: { members: { b: h1 }, spares: [h4] }', ['SAME_ENDPOINT']],
  ['share a host on other ports', 'two: { members: { b: h1 }, etcd: { clientPort: 1, peerPort: 2 } }', []],
])('two clusters that %s, whichever stands first', (_what, two, expected) => {
  const before = good.slice(0, good.indexOf('clusters:'))
  for (const clusters of [
    [one, two],
    [two, one],
  ]) {
    const text = `${before}  h4: { address: 10.0.0.4 }\nclusters:\n  ${clusters.join('\n  ')}\n`
    expect(findings(text).map((finding) => finding.split(' ')[0])).toEqual(expected)
  }
})

const withoutCluster = `inventory: 1
hosts:
  w1: { address: 10.0.0.1, labels: { role: web }, vars: { port: 80, paths: [/a], tls: { on: true } } }
  w2: { address: 10.0.0.2 }
groups:
  web: [w2, w1]
`

test('an inventory needs no cluster, and has groups, labels and variables', () => {
  expect(inventory(withoutCluster)).toMatchObject({
    hosts: { w1: { labels: { role: 'web' }, vars: { port: 80, paths: ['/a'], tls: { on: true } } } },
    groups: { web: ['w2', 'w1'] },
    clusters: {},
  })
  const { clusters } = inventory(good.replace('    spares', '    vars: { owner: ada }\n    spares'))
  expect(clusters['demo']?.vars).toEqual({ owner: 'ada' })
})

test.each([
  ['[w2, w1]', '[w2, w3]', 'Unknown host "w3"'],
  ['[w2, w1]', '[w2, w2]', 'The group already lists "w2"'],
  ['[w2, w1]', '[w2]\n  all: [web]', 'A group can only contain hosts, not other groups'],
  ['web: [', 'w1: [', '"w1" is already the name of a host'],
  ['port: 80', 'http-port: 80', 'A variable name can contain only letters'],
  ['port: 80', `port: ${'x'.repeat(17_000)}`, 'cannot exceed 16384 characters'],
])('a mistake in groups or variables is named (%#)', (right, wrong, message) => {
  const result = read(withoutCluster.replace(right, wrong))
  expect(result.ok ? '' : printProblems(result.problems, new Map())).toContain(message)
})
