import { expect, test } from '@jest/globals'
import type { HostFacts } from '../../access/host/facts.ts'
import { type Destination, judgeDestination } from './judge-destination.ts'
import { no, yes } from '../../../common/answer.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

const mib = 1024 * 1024
const facts: HostFacts = {
  system: 'Linux x86_64',
  etcd: '3.6.16',
  etcdctl: '3.6.16',
  etcdutl: '3.6.16',
  freeBytes: 1000 * mib,
  parent: 'writable',
  workDir: 'writable',
}
const nothing: readonly string[] = []
const layout: EtcdLayout = {
  scheme: 'http',
  address: '10.0.0.4',
  clientPort: 2379,
  peerPort: 2380,
  dataDir: '/data',
  binDir: '/bin',
  service: {
    manager: 'script',
    start: nothing,
    stop: nothing,
    status: nothing,
    enable: nothing,
    disable: nothing,
  },
  config: { format: 'environment', path: '/etc/etcd.env' },
}
const { etcdutl: _, ...withoutEtcdutl } = facts

const clock = { ms: 0, withinMs: 1 }
const place = { path: '/data', bytes: 100 * mib, facts }
const inPlace = { path: '/data', log: '/log', open: 'no', empty: false } as const

const fine: Destination = {
  host: 'new',
  layout,
  facts,
  version: '3.6.16',
  source: { host: 'old', facts, clock, version: '3.6.16' },
  places: [place],
  freeFactor: 1.2,
  dirs: { aside: [] },
  ports: ['closed', 'closed'],
  clock: { ms: 3, withinMs: 1 },
  obstacles: [],
  silent: [],
  unreached: [],
  blocked: [],
}

test.each<[string, Partial<Destination>]>([
  ['a host with all that is needed', {}],
  ['an empty data directory', { dirs: { aside: [], inPlace: { ...inPlace, empty: true } } }],
  ['an old etcd in binDir that the service does not start', { facts: { ...facts, etcd: '3.5.35' } }],
  ['another version that the run replaces', { version: '3.5.35', outlook: { changes: true, answer: yes } }],
])('%s is no problem', (_what, over) => expect(judgeDestination({ ...fine, ...over })).toEqual([]))

test.each<[string, Partial<Destination>, string]>([
  [
    'a host of the cluster that is dead',
    { silent: [{ host: 'h5', why: 'no route' }] },
    "h5 is unreachable (no route) and may have a copy of the member's data, so etcd would not be started on new. Bring h5 back online. If you are certain that it will never start again, remove it from the inventory.",
  ],
  ['a wrong certificate', { obstacles: ['It names another.'] }, 'It names another.'],
  [
    'another architecture',
    { facts: { ...facts, system: 'Linux aarch64' } },
    'new is Linux aarch64, but old is Linux x86_64. Data can only be moved between hosts with the same operating system and architecture.',
  ],
  [
    'a service that starts another version than the one in binDir',
    { version: '3.5.35' },
    'new would start etcd 3.5.35, but the member runs 3.6.16. Install the same version.',
  ],
  [
    'a service whose version is unknown',
    { version: '' },
    'new would start an unknown version of etcd, but the member runs 3.6.16. Install the same version.',
  ],
  [
    'a member whose version is unknown',
    { source: { ...fine.source, version: '' } },
    'Could not determine the etcd version on old, so the versions cannot be compared. Fix binDir or service in the inventory.',
  ],
  ['a version that cannot be had', { outlook: { changes: false, answer: no('Too old.') } }, 'Too old.'],
  ['a missing program', { facts: withoutEtcdutl }, 'new has no etcdutl in /bin. Install version 3.6.16.'],
  [
    'data already there',
    { dirs: { aside: [], inPlace: { ...inPlace, identity: { memberId: 'bb', clusterId: 'cc' } } } },
    'new already has a data directory of member bb at /data. Move it aside or choose another host.',
  ],
  [
    'data that cannot be read',
    { dirs: { aside: [], inPlace: { ...inPlace, unreadable: 'No disk.' } } },
    'No disk.',
  ],
  [
    'too little disk',
    { places: [{ ...place, facts: { ...facts, freeBytes: 119 * mib } }] },
    'new has 119 MiB free for /data but needs 120 MiB. Free up some disk space.',
  ],
  [
    'no room for a separate log',
    { places: [place, { ...place, path: '/wal/etcd', facts: { ...facts, freeBytes: 50 * mib } }] },
    'new has 50 MiB free for /wal/etcd but needs 120 MiB. Free up some disk space.',
  ],
  [
    'a missing parent directory',
    { places: [{ ...place, facts: { ...facts, parent: 'absent' } }] },
    'The parent directory of /data does not exist on new. Create it, or mount its disk.',
  ],
  [
    'a read-only work directory',
    {
      places: ['/data', '/wal'].map((path) => ({ ...place, path, facts: { ...facts, workDir: 'readOnly' } })),
    },
    'Quorate cannot write to its work directory on new. Correct workDir in the inventory.',
  ],
  [
    'a taken port',
    { ports: ['closed', 'open'] },
    'A process is already listening on port 2380 on new. Stop it, or correct the ports in the inventory.',
  ],
  [
    'ports that cannot be tried',
    { ports: ['unknown', 'unknown'] },
    'new has no tool for checking ports. Install bash, nc, python3 or perl.',
  ],
  [
    'a clock that is ahead',
    { clock: { ...clock, ms: 1500 } },
    'The clock on new is 1500 ms ahead of the clock on old, but the maximum allowed skew is 1 s. Synchronize the clocks with NTP.',
  ],
  [
    'a clock that is behind',
    { clock: { ...clock, ms: -1500 } },
    'The clock on new is 1500 ms behind the clock on old, but the maximum allowed skew is 1 s. Synchronize the clocks with NTP.',
  ],
  [
    'a peer out of reach',
    { unreached: ['p'] },
    'new cannot connect to the peer port of p. Open the port in the firewall.',
  ],
  [
    "being out of a peer's reach",
    { blocked: ['p'] },
    'p cannot connect to peer port 2380 on new, although the port is open on that host. Open the port in the firewall.',
  ],
])('%s is one problem, reported with what to do', (_what, over, problem) => {
  expect(judgeDestination({ ...fine, ...over })).toMatchObject([{ message: problem, host: fine.host }])
})
