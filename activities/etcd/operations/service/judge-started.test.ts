import { expect, test } from '@jest/globals'
import { judgeStarted } from './judge-started.ts'
import { listenerIn, type StartedEtcd } from './started-etcd.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

const layout: EtcdLayout = {
  scheme: 'http',
  clientPort: 2379,
  peerPort: 2380,
  dataDir: '/data',
  binDir: '/bin',
  address: '10.0.0.4',
  service: { manager: 'systemd', unit: 'etcd.service' },
  config: { format: 'environment', path: '/etc/etcd.env' },
}
const on = (...listens: readonly string[]) =>
  listens.map((text) => {
    const [, address = '', port = ''] = /^(.*):(\d+)$/.exec(text) ?? []
    return { address, port: Number(port) }
  })
const own: StartedEtcd = {
  fresh: true,
  database: '',
  log: '',
  ownNetwork: false,
  memberId: 'aa',
  listens: on('10.0.0.4:2379', '127.0.0.1:2379', '10.0.0.4:2380'),
}
const other = { ...own, database: '/etcd-data/member/snap/db', log: undefined, memberId: undefined }
const judged = (seen: readonly StartedEtcd[], address = layout.address) =>
  judgeStarted(seen, { host: 'h4', layout: { ...layout, address }, memberId: 'aa' })

test.each<[string, Partial<StartedEtcd>, string]>([
  ['as it was meant', {}, layout.address],
  ['on all addresses', { listens: on('0:0:0:0:0:0:0:0:2379', '0.0.0.0:2380') }, layout.address],
  ['behind an address that is not of the host itself', {}, '192.0.2.1'],
  ['by the name of its host', {}, 'etcd4.example.com'],
  ['in a container, on ports of its own', { ownNetwork: true, listens: on('0.0.0.0:12379') }, layout.address],
])('etcd runs %s', (_how, over, address) =>
  expect(judged([other, { ...own, ...over }], address)).toEqual({ kind: 'right' }),
)

test.each<[string, readonly StartedEtcd[]]>([
  ['that nothing is seen of', []],
  ['that has no log yet', [{ ...own, log: undefined, memberId: undefined }]],
  ['beside another on other ports', [{ ...other, listens: on('10.0.0.4:3379') }]],
  ['beside another on another address', [{ ...other, listens: on('10.0.0.5:2379') }]],
  ['where two could be it', [other, other]],
])('the verdict is unknown for an etcd %s', (_what, seen) =>
  expect(judged(seen)).toEqual({ kind: 'unknown' }),
)

test.each<[string, StartedEtcd, RegExp, boolean]>([
  ['other data', other, /using the data in \/etcd-data .*instead of \/data on the host/, true],
  ['other data, since before', { ...other, fresh: false }, /using the data in \/etcd-data/, false],
  [
    'other data, in a container',
    { ...other, ownNetwork: true, listens: on('172.17.0.2:2379') },
    /\/etcd-data/,
    true,
  ],
  ['its log elsewhere', { ...own, log: '/wal/0-0.wal' }, /writing its WAL to \/wal\/0-0\.wal/, false],
  ['another identity', { ...own, memberId: 'bb' }, /running as member bb instead of aa/, false],
  [
    'listeners for itself alone',
    { ...own, listens: on('127.0.0.1:2379', '10.0.0.4:2380') },
    /not listening on 10\.0\.0\.4:2379 \(current listeners: 127\.0\.0\.1:2379, 10\.0\.0\.4:2380\)/,
    false,
  ],
  ['no peer port', { ...own, listens: on('0.0.0.0:2379') }, /not listening on 10\.0\.0\.4:2380 \(/, false],
])('etcd with %s is wrong', (_what, seen, why, otherData) =>
  expect(judged([seen])).toMatchObject({ kind: 'wrong', why: expect.stringMatching(why), otherData }),
)

test("addresses are parsed in the kernel's notation", () => {
  expect(listenerIn('0100007F:094B')).toEqual({ address: '127.0.0.1', port: 2379 })
  expect(listenerIn('B80D0120000000000000000001000000:094C')).toEqual({
    address: '2001:db8:0:0:0:0:0:1',
    port: 2380,
  })
})
