import { expect, test } from '@jest/globals'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { HostFacts } from '../host/facts.ts'
import { type Destination, judgeDestination } from './judge-destination.ts'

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

const fine: Destination = {
  member: 'm1',
  host: 'new',
  from: 'old',
  layout,
  facts,
  sourceFacts: facts,
  dataBytes: 100 * mib,
  freeFactor: 1.2,
  leftovers: [],
  ports: ['closed', 'closed'],
  clockSkewMs: 3,
  clockWithinMs: 2,
  certificates: [],
  configuration: [],
  silent: [],
  logs: [],
  ways: { out: [{ peer: 'p', state: 'open' }], back: [{ peer: 'p', state: 'open' }] },
}

test('a host with all that is needed has no problem', () => expect(judgeDestination(fine)).toEqual([]))

test('an empty data directory is no problem', () => {
  const inPlace = { path: '/data', log: '/log', open: 'no', empty: true } as const
  expect(judgeDestination({ ...fine, inPlace })).toEqual([])
})

test.each<[string, Partial<Destination>, string]>([
  [
    'a host of the cluster that is dead',
    { silent: [{ host: 'h5', why: 'no route' }] },
    'h5 does not answer (no route), and may have data of the member. etcd would not be started on new. Bring h5 back. If it will certainly never start again, remove it from the inventory.',
  ],
  ['a wrong certificate', { certificates: ['It names another.'] }, 'It names another.'],
  [
    'another architecture',
    { facts: { ...facts, system: 'Linux aarch64' } },
    'new is Linux aarch64 and old is Linux x86_64. Data can only move between hosts with the same system.',
  ],
  [
    'another version',
    { facts: { ...facts, etcd: '3.6.15' } },
    'new has etcd 3.6.15 in /bin, and the member runs 3.6.16. Install the same version.',
  ],
  ['a missing program', { facts: withoutEtcdutl }, 'new has no etcdutl in /bin: install version 3.6.16.'],
  [
    'data already there',
    {
      inPlace: {
        path: '/data',
        log: '/log',
        open: 'no',
        empty: false,
        identity: { memberId: 'bb', clusterId: 'cc' },
      },
    },
    'new already has a data directory of member bb at /data. Set it aside or choose another host.',
  ],
  [
    'too little disk',
    { facts: { ...facts, freeBytes: 119 * mib } },
    'new has 119 MiB free, and 120 MiB are needed (1.2 times the 100 MiB of the member). Free some disk space.',
  ],
  [
    'a taken port',
    { ports: ['closed', 'open'] },
    'Another process listens on the peer port 2380 of new. End it, or correct the port in the inventory.',
  ],
  [
    'ports that cannot be tried',
    { ports: ['unknown', 'unknown'] },
    'new has no program that can test a port. Install bash, nc, python3 or perl.',
  ],
  [
    'a clock that is ahead',
    { clockSkewMs: 1500 },
    'The clock of new is 1500 ms ahead of that of old. At most 1 s is allowed. Set the clock (NTP).',
  ],
  [
    'a clock that is behind',
    { clockSkewMs: -1500 },
    'The clock of new is 1500 ms behind that of old. At most 1 s is allowed. Set the clock (NTP).',
  ],
  [
    'a peer out of reach',
    { ways: { out: [{ peer: 'p', state: 'closed' }], back: [] } },
    'new cannot connect to the peer port of p. Open the port in the firewall.',
  ],
  [
    "being out of a peer's reach",
    { ways: { out: [], back: [{ peer: 'p', state: 'closed' }] } },
    'p cannot connect to the peer port 2380 of new, although it is open there. Open the port in the firewall.',
  ],
  [
    'a port that cannot be listened on',
    { ways: { out: [], cannotListen: 'Nothing can listen.' } },
    'Nothing can listen.',
  ],
  [
    'no room for a separate log',
    { log: { path: '/wal/etcd', bytes: 100 * mib, freeBytes: 50 * mib, parent: 'writable' } },
    'new has 50 MiB free for /wal/etcd, and 120 MiB are needed (1.2 times the 100 MiB of the member). Free some disk space.',
  ],
])('%s is one problem, reported with what to do', (_what, over, problem) => {
  expect(judgeDestination({ ...fine, ...over })).toEqual([problem])
})
