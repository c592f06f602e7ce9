import { expect, test } from '@jest/globals'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { type BareHost, judgeNewCluster, type NewCluster, type Seen } from './judge-new-cluster.ts'
import type { Answer } from '../../../common/answer.ts'
import type { DataDirectory } from '../../access/host/data-directories.ts'
import { isUnused, type BootstrapFacts } from './preconditions.ts'
import { type EtcdLayout, noAfterSteps } from '../../../../dsl/etcd/layout.ts'

const layout: EtcdLayout = {
  scheme: 'http',
  address: '10.0.0.1',
  clientPort: 2379,
  peerPort: 2380,
  dataDir: '/data',
  binDir: '/bin',
  service: { manager: 'systemd', unit: 'etcd.service' },
  config: { format: 'environment', path: '/e' },
}
const cluster: Cluster = {
  name: 'demo',
  members: { m1: 'h1', m2: 'h2', m3: 'h3' },
  spares: ['h4'],
  etcd: {},
  after: noAfterSteps,
}

const bare = (over: Partial<Seen> = {}): Seen => ({
  host: 'h1',
  layout,
  dirs: { aside: [] },
  version: '3.6.16',
  facts: {
    system: 'Linux x86_64',
    etcd: '3.6.16',
    freeBytes: 1e10,
    parent: 'writable',
    workDir: 'writable',
  },
  service: 'stopped',
  ports: ['closed', 'closed'],
  clock: { ms: 0, withinMs: 5 },
  staged: false,
  ...over,
})

const host = (name: string, over: Partial<Seen> = {}, more: Partial<BareHost> = {}): BareHost => ({
  host: name,
  layout,
  seen: bare({ host: name, layout: more.layout ?? layout, ...over }),
  ...(name !== 'h4' && { member: `m${name.slice(1)}` }),
  ...more,
})

const judged = (hosts: readonly BareHost[], over: Partial<NewCluster> = {}) =>
  judgeNewCluster({
    cluster,
    hosts,
    version: '',
    uploadable: false,
    needsDiscoveryService: false,
    acknowledgeNoTls: true,
    nowMs: 0,
    ...over,
  })

const data = (more: Partial<DataDirectory> = {}): Pick<Seen, 'dirs'> => ({
  dirs: { aside: [], inPlace: { path: '/data', log: '/log', open: 'no', empty: false, ...more } },
})
const docker = { ...layout, versionsDir: '/v', service: { manager: 'docker', container: 'etcd' } } as const

/** Checks four hosts. The overrides apply to h1, and the others have no problems. */
const withFirst = (over: Partial<Seen>) => judged([host('h1', over), host('h2'), host('h3'), host('h4')])

test('empty hosts can have a new cluster, even with an empty data directory', () => {
  expect(withFirst(data({ empty: true }))).toEqual([])
})

test.each<[string, Partial<EtcdLayout>, number]>([
  ['h1', { scheme: 'http' }, 1],
  ['h1', { scheme: 'https', peerScheme: 'http' }, 1],
  ['h1', { scheme: 'http', peerScheme: 'https' }, 1],
  ['h1', { scheme: 'https' }, 0],
  ['h4', { scheme: 'http' }, 0],
])('unless going without TLS is acknowledged, %s with %j has %d problems', (name, schemes, count) => {
  const hosts = [host(name, {}, { layout: { ...layout, ...schemes } })]
  expect(judged(hosts, { acknowledgeNoTls: false })).toEqual(
    Array(count).fill(expect.stringContaining('acknowledgeNoTls=true')),
  )
  expect(judged(hosts)).toEqual([])
})

test('a missing systemd unit is no problem', () => {
  expect(withFirst({ service: 'absent' })).toEqual([])
})

test.each<[string, readonly string[], RegExp]>([
  [
    'data of a member',
    withFirst(data({ identity: { memberId: 'aa', clusterId: 'cc' } })),
    /h1 has data from member aa of cluster cc in \/data/,
  ],
  ['data on a spare', judged([host('h1'), host('h4', data())]), /h4 has unidentified data in \/data/],
  [
    'a member that answers',
    withFirst({ answers: { memberId: 'aa', clusterId: 'cc' }, ports: ['open', 'open'] }),
    /aa of cluster cc is running on h1/,
  ],
  ['etcd that runs', withFirst({ service: 'running' }), /etcd is already running on h1/],
  [
    'a service manager that does not say',
    withFirst({ service: { unknown: 'h1 says nonsense.' } }),
    /h1 says nonsense/,
  ],
  [
    'ports that are taken',
    withFirst({ ports: ['open', 'open'] }),
    /listening on port 2379 and port 2380 on h1/,
  ],
  ['nothing to try ports with', withFirst({ ports: ['unknown', 'unknown'] }), /no tool for checking ports/],
  [
    'a clock that is ahead',
    withFirst({ clock: { ms: 2000, withinMs: 5 } }),
    /clock on h1 is 2000 ms ahead of the clock on h\d/,
  ],
  ['little room', withFirst({ facts: { ...bare().facts, freeBytes: 1024 * 1024 } }), /h1 has 1 MiB free/],
  [
    'no right to write',
    withFirst({ facts: { ...bare().facts, parent: 'readOnly' } }),
    /cannot write to the parent directory of \/data on h1/,
  ],
  [
    'no etcd',
    withFirst({ facts: { system: 'x', freeBytes: 1e10, parent: 'writable', workDir: 'writable' } }),
    /h1 has no etcd in \/bin\. Install etcd or specify a version/,
  ],
  [
    'another version',
    withFirst({ version: '3.7.3' }),
    /different versions of etcd \(h1 3\.7\.3, h2 3\.6\.16/,
  ],
  [
    'a host that cannot be reached',
    judged([{ host: 'h1', layout, member: 'm1', unreachable: 'No route.' }, host('h2')]),
    /h1 could not be checked.*No route\.$/,
  ],
  [
    'a spare that cannot be reached',
    judged([host('h1'), { host: 'h4', layout, unreachable: 'No route.' }]),
    /h4 could not be checked.*remove it from the spares/,
  ],
  [
    'certificates that are missing',
    withFirst({ pki: { directory: '/pki', on: ' on h1', files: new Map() } }),
    /\/pki on h1 is missing ca\.crt/,
  ],
  [
    'a user in a cluster that has none yet',
    judged([host('h1')], { cluster: { ...cluster, auth: { user: 'root', password: 'env:X' } } }),
    /A new cluster has no users yet/,
  ],
  [
    'a version that is nowhere',
    judged([host('h1', {}, { layout: { ...layout, versionsDir: '/v' } })], { version: '3.6.1' }),
    /h1 does not have etcd 3\.6\.1, and the inventory has no `binaries` directory for demo/,
  ],
  ['a data directory that cannot be read', withFirst(data({ unreadable: 'No disk.' })), /^No disk\.$/],
  [
    'a container with another version',
    judged([host('h1', { version: '3.5.35' }, { layout: docker })], { version: '3.6.1', uploadable: true }),
    /container on h1 runs etcd 3\.5\.35 from its image/,
  ],
  [
    'a static pod',
    judged([host('h1', {}, { layout: { ...layout, service: { manager: 'static-pod', manifest: '/m' } } })]),
    /must be created with kubeadm/,
  ],
  [
    'a discovery service that etcd does not know',
    judged([host('h1', { version: '3.5.35' })], { needsDiscoveryService: true }),
    /etcd 3\.5\.35 does not support v3 discovery/,
  ],
])('reports %s', (_what, problems, message) => {
  expect(problems).toEqual([expect.stringMatching(message)])
})

test('a version that is staged or can be uploaded is no problem', () => {
  const at = { layout: { ...layout, versionsDir: '/v' } }
  expect(judged([host('h1', { staged: true }, at)], { version: '3.6.1' })).toEqual([])
  expect(judged([host('h1', {}, at)], { version: '3.6.1', uploadable: true })).toEqual([])
})

test.each<[string, Partial<BootstrapFacts>, Answer['is']]>([
  ['nothing is there', {}, 'yes'],
  ['this run began there', { begun: true, ...data(), answers: { memberId: 'aa', clusterId: 'cc' } }, 'yes'],
  ['there is data', data(), 'no'],
  ['a member answers', { answers: { memberId: 'aa', clusterId: 'cc' } }, 'no'],
  ['the host cannot be read', data({ unreadable: 'No disk.' }), 'unknown'],
  [
    'it cannot be read after this run began there',
    { begun: true, ...data({ unreadable: 'No disk.' }) },
    'unknown',
  ],
])('the start, if %s', (_what, over, is) => {
  expect(isUnused({ host: 'h1', dirs: { aside: [] }, ...over })).toMatchObject({ is })
})
