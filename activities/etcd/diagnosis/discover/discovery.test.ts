import { expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { inventoryWith } from './found-inventory.ts'
import { readInventory } from '../../../../dsl/inventory/inventory-file.ts'
import type { Inventory } from '../../../../dsl/inventory/inventory.ts'
import type { Values } from '../../../../dsl/util/json.ts'
import { blockYaml } from '../../../../dsl/yaml/write-yaml.ts'
import { discoveryOf } from './discovery.ts'
import { etcdsOn } from './etcd-on-host.ts'
import { parseHostScan, type OutputPart } from './host-look.ts'
import { type FoundMember, membershipIn } from './membership.ts'
import { clientUrl, peerUrl } from '../../../../dsl/etcd/layout.ts'

type Answers = Parameters<typeof discoveryOf>[0]
type Answered = Answers['hosts'][number]

const ssh = { port: 22, user: 'ops', identity: '/home/a/.ssh/key', knownHosts: '/home/a/known', sudo: true }
const hostAt = (number: number) => ({
  name: `h${number}`,
  address: `10.0.0.${number}`,
  workDir: '/var/lib/quorate',
  ssh,
})

const member = (number: number): FoundMember => ({
  name: `m${number}`,
  peerUrls: [`https://10.0.0.${number}:2380`],
  clientUrls: [`https://10.0.0.${number}:2379`, 'https://127.0.0.1:2379'],
})

interface Sample {
  readonly runs?: boolean
  readonly members?: readonly FoundMember[]
  readonly parts?: readonly OutputPart[]
}

/** Builds the scan result of a host whose etcd is configured with flags in etcd.service. */
function answered(number: number, { runs = true, members, parts = [] }: Sample = {}): Answered {
  const host = hostAt(number)
  const peer = `https://${host.address}:2380`
  const flags = `--name=m${number} --data-dir=/data --initial-advertise-peer-urls=${peer} --initial-cluster=m${number}=${peer}`
  const running: readonly OutputPart[] = [
    ['process', '7 etcd', 'directory=/\ngroup=0::/system.slice/etcd.service\n'],
    ['words', '7', `/usr/bin/etcd\n${flags.replaceAll(' ', '\n')}\n`],
  ]
  const look = parseHostScan([
    ['addresses', '', `${host.address}\n172.17.0.1\n`],
    ['unit', 'etcd.service', 'FragmentPath=/etc/systemd/system/etcd.service\n'],
    ['file', '/etc/systemd/system/etcd.service', `[Service]\nExecStart=/usr/bin/etcd ${flags}\n`],
    ...(runs ? running : []),
    ...parts,
  ])
  const etcds = etcdsOn(look)
  const told = new Map(
    etcds.flatMap((etcd) => (members ? [[etcd, { members, certain: true }] as const] : [])),
  )
  return {
    name: host.name,
    address: host.address,
    host,
    look,
    etcds,
    told,
    named: true,
    session: { via: {} },
  }
}

function found(hosts: readonly Answered[], more: Partial<Answers> = {}) {
  const inventory = { hosts: {}, clusters: {} }
  return discoveryOf({ hosts, silent: [], inventory, shown: (path) => path, nowMs: 0, ...more })
}

const read = (text: string): Inventory => {
  const checked = readInventory({ file: 'inventory.yaml', text, baseDirectory: '/srv', home: '/home/a' })
  if (!checked.ok) throw new Error(JSON.stringify(checked.problems))
  return checked.value
}

const three = [1, 2, 3].map(member)

test('the members name the hosts, and a free host is a spare', () => {
  const hosts = [answered(1, { members: three }), answered(2), answered(3), answered(4, { runs: false })]
  const { found: all, remarks } = found(hosts)
  expect(remarks).toEqual([])
  const text = blockYaml(inventoryWith(undefined, all))
  expect(text).toBe(`inventory: 1
defaults:
  ssh: { user: ops, sudo: true, identity: /home/a/.ssh/key, knownHosts: /home/a/known }
hosts:
  h1: { address: 10.0.0.1 }
  h2: { address: 10.0.0.2 }
  h3: { address: 10.0.0.3 }
  h4: { address: 10.0.0.4 }
clusters:
  etcd:
    members: { m1: h1, m2: h2, m3: h3 }
    spares: [h4]
    etcd:
      scheme: https
      config: { format: unit, path: /etc/systemd/system/etcd.service }
      dataDir: /data
      binDir: /usr/bin`)
  expect(read(text).clusters['etcd']?.etcd['h3']).toMatchObject({ scheme: 'https', address: '10.0.0.3' })
})

test('a member whose host has a new address is found by its name', () => {
  const members = [{ ...member(1), peerUrls: ['https://10.9.0.1:2380'] }]
  const { found: all, remarks } = found([answered(1, { members })])
  expect(remarks).toMatchObject([{ seen: expect.stringMatching(/has m1 at 10\.9\.0\.1, but/) }])
  expect(read(blockYaml(inventoryWith(undefined, all))).clusters['etcd']).toMatchObject({
    members: { m1: 'h1' },
    etcd: { h1: { address: '10.0.0.1' } },
  })
})

const written = (hosts: readonly Answered[], more: Partial<Answers> = {}, present?: Values) =>
  inventoryWith(present, found(hosts, more).found)

test.each<[string, Partial<FoundMember>, string, string]>([
  [
    'another scheme',
    { clientUrls: ['http://10.0.0.1:2379'] },
    'http://10.0.0.1:2379',
    'https://10.0.0.1:2380',
  ],
  ['loopback', { clientUrls: ['https://127.0.0.1:2379'] }, 'https://127.0.0.1:2379', 'https://10.0.0.1:2380'],
  [
    'a name',
    { clientUrls: ['https://etcd.example:443'] },
    'https://etcd.example:443',
    'https://10.0.0.1:2380',
  ],
  [
    'one of two networks',
    { peerUrls: ['http://10.9.0.1:2381', 'https://10.0.0.1:2380'] },
    'https://10.0.0.1:2379',
    'https://10.0.0.1:2380',
  ],
])(
  'a member that serves clients by %s keeps its URLs, and the others keep theirs',
  (_, own, client, peer) => {
    const members = [{ ...member(1), ...own }, member(2), member(3)]
    const content = written([answered(1, { members }), answered(2), answered(3)])
    const layouts = Object.values(read(blockYaml(content)).clusters['etcd']?.etcd ?? {})
    expect(layouts.map((layout) => [clientUrl(layout), peerUrl(layout)])).toEqual([
      [client, peer],
      ...[2, 3].map((number) => [`https://10.0.0.${number}:2379`, `https://10.0.0.${number}:2380`]),
    ])
  },
)

test('members on one machine get a host each, and a second discovery changes nothing', () => {
  const members = [1, 2, 3].map((number) => ({
    ...member(number),
    peerUrls: [`http://127.0.0.1:${number}2380`],
    clientUrls: [`http://127.0.0.1:${number}2379`],
  }))
  const parts = members.flatMap(({ name, peerUrls }, at): readonly OutputPart[] => {
    const flags = [`--name=${name}`, `--data-dir=/${name}`, `--initial-advertise-peer-urls=${peerUrls[0]}`]
    return [
      ['unit', `${name}.service`, `FragmentPath=/${name}.service\n`],
      ['file', `/${name}.service`, `[Service]\nExecStart=/usr/bin/etcd ${flags.join(' ')}\n`],
      ['process', `1${at} etcd`, `directory=/\ngroup=0::/system.slice/${name}.service\n`],
      ['words', `1${at}`, `/usr/bin/etcd\n${flags.join('\n')}\n`],
    ]
  })
  const machine = [answered(1, { runs: false, members, parts })]
  const content = written(machine, { cluster: 'etcd' })
  const inventory = read(blockYaml(content))
  expect(inventory.clusters['etcd']).toMatchObject({
    members: { m1: 'h1', m2: 'h1-m2', m3: 'h1-m3' },
    etcd: { 'h1-m3': { clientPort: 32_379, dataDir: '/m3', service: { unit: 'm3.service' } } },
  })
  expect(inventory.hosts['h1-m3']?.address).toBe('10.0.0.1')
  expect(written(machine, { inventory }, content)).toEqual(content)
})

test('a member whose host does not answer is in the inventory, with the settings of the others', () => {
  const silent = [{ host: hostAt(3), via: {}, why: 'Host h3 (ops@10.0.0.3:22): it is off.' }]
  const { found: all, remarks } = found([answered(1, { members: three }), answered(2)], { silent })
  expect(remarks).toEqual([
    {
      where: '10.0.0.3',
      seen: 'it is off.',
      hint: expect.stringMatching(/assumed to be configured like the others/),
    },
  ])
  const { clusters } = read(blockYaml(inventoryWith(undefined, all)))
  expect(clusters['etcd']).toMatchObject({ members: { m3: 'm3' }, etcd: { m3: { dataDir: '/data' } } })
})

test('what is not enough for an inventory has a reason', () => {
  expect(found([answered(1, { members: [member(1)] })]).obstacle).toBe('')
  expect(found([answered(1, { runs: false })]).obstacle).toMatch(/^No etcd was found/)
  const hidden: readonly OutputPart[] = [
    ['process', '7 etcd', 'directory=\ngroup=0::/system.slice/etcd.service\n'],
  ]
  expect(found([answered(1, { runs: false, parts: hidden })]).obstacle).toMatch(
    /not allowed to inspect etcd on h1/,
  )
})

test('a cluster that is down is found by its settings and its data', () => {
  const down = answered(1, { runs: false, parts: [['data', '/data', 'etcd:etcd\n']] })
  expect(found([down]).found.clusters).toMatchObject({ etcd: { members: { m1: 'h1' } } })
  expect(found([answered(1, { runs: false })]).found.clusters).toEqual({})
})

test.each<[string, readonly Answered[], readonly RegExp[]]>([
  ['a membership that no member told', [answered(1)], [/no member returned the member list/]],
  [
    'a member that was added and never started',
    [answered(1, { members: [member(1), { ...member(2), name: '', clientUrls: [] }] })],
    [/added for https:\/\/10\.0\.0\.2:2380 but has never started/],
  ],
  [
    'a free host with old data',
    [
      answered(1, { members: [member(1)] }),
      answered(2, { runs: false, parts: [['data', '/data', 'etcd:etcd\n']] }),
    ],
    [/the unit etcd.service has data that does not belong to any discovered cluster/],
  ],
  [
    'a spare without etcd',
    [
      answered(1, { members: [member(1)] }),
      { ...answered(2), etcds: [], look: parseHostScan([['addresses', '', '10.0.0.2\n']]) },
    ],
    [/no etcd service was found on the host/],
  ],
  [
    'a file that could not be read',
    [answered(1, { members: [member(1)], parts: [['unread', '/etc/etcd.env', '']] })],
    [/\/etc\/etcd\.env could not be read/],
  ],
])('%s is told', (_what, hosts, seen) => {
  expect(found(hosts).remarks.map((remark) => remark.seen)).toEqual(
    seen.map((each) => expect.stringMatching(each)),
  )
})

test('a spare gets the owner of the data from the members, where nothing on it tells it', () => {
  const withData = answered(1, { members: [member(1)], parts: [['data', '/data', 'etcd:db\n']] })
  const bare = { ...answered(2), etcds: [], look: parseHostScan([['addresses', '', '10.0.0.2\n']]) }
  const { clusters } = found([withData, bare, answered(3, { runs: false })]).found
  expect(clusters['etcd']?.etcd).toMatchObject({ h2: { owner: 'etcd:db' } })
  expect(clusters['etcd']?.etcd['h3']).not.toHaveProperty('owner')
})

test('systems that name the members are found', () => {
  const haproxy = 'backend db\n  server m1 10.0.0.1:2379 check\nbackend other\n  server x 10.0.0.9:80\n'
  const manifest = 'kind: Pod\nspec:\n  - --etcd-servers=https://127.0.0.1:2379\n'
  const hosts = [
    answered(1, {
      members: [member(1)],
      parts: [['manifest', '/etc/kubernetes/manifests/kube-apiserver.yaml', manifest]],
    }),
    {
      ...answered(2),
      etcds: [],
      look: parseHostScan([
        ['addresses', '', '10.0.0.2\n'],
        ['haproxy', '/etc/haproxy/haproxy.cfg', haproxy],
      ]),
    },
  ]
  const { clusters } = found(hosts).found
  expect(clusters['etcd']).toMatchObject({
    spares: [],
    after: {
      haproxy: [{ host: 'h2', path: '/etc/haproxy/haproxy.cfg', backend: 'db' }],
      kubeApiserver: [
        { host: 'h1', kind: 'manifest', path: '/etc/kubernetes/manifests/kube-apiserver.yaml' },
      ],
    },
  })
})

test('an inventory keeps what a person wrote, and its names', () => {
  const text = `inventory: 1
hosts:
  a: { address: 10.0.0.1, ssh: { user: root } }
  b: { address: 10.0.0.2 }
clusters:
  prod:
    labels: { env: prod }
    members: { m1: a }
    spares: [b]
    backup: { directory: /backup }
`
  const present: Values = parse(text)
  const hosts = [
    { ...answered(1, { members: [member(1), member(2)] }), name: 'a' },
    { ...answered(2), name: 'b' },
  ]
  const { found: all } = found(hosts, { inventory: read(text) })
  expect(inventoryWith(present, all)).toMatchObject({
    hosts: { a: { address: '10.0.0.1', ssh: { user: 'root' } }, b: { address: '10.0.0.2' } },
    clusters: {
      prod: {
        labels: { env: 'prod' },
        members: { m1: 'a', m2: 'b' },
        spares: [],
        backup: { directory: '/backup' },
        etcd: { scheme: 'https', dataDir: '/data' },
      },
    },
  })
})

test.each([
  [
    'etcdctl',
    '\n\u0001lines\n8e9e05c52164694d, started, m1, http://a:2380,http://b:2380, http://a:2379, false\n91bc3c398fb3c146, unstarted, , http://c:2380, , true\n',
  ],
  [
    'the peer URL',
    '\n\u0001json\n[{"id":10276657743932975437,"peerURLs":["http://a:2380","http://b:2380"],"name":"m1","clientURLs":["http://a:2379"]},{"id":1,"peerURLs":["http://c:2380"],"isLearner":true}]\n',
  ],
])('the membership is read from %s', (_what, output) => {
  expect(membershipIn(output)).toMatchObject({
    certain: true,
    members: [
      {
        name: 'm1',
        peerUrls: ['http://a:2380', 'http://b:2380'],
        clientUrls: ['http://a:2379'],
      },
      { name: '', peerUrls: ['http://c:2380'], clientUrls: [] },
    ],
  })
})

test('a member that does not answer tells no membership', () => expect(membershipIn('')).toBeUndefined())
