import { expect, test } from '@jest/globals'
import { judgeLogLocation } from './log-place.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

const layout: EtcdLayout = {
  scheme: 'http',
  address: 'h1',
  clientPort: 2379,
  peerPort: 2380,
  dataDir: '/data',
  binDir: '/bin',
  service: { manager: 'systemd', unit: 'etcd.service' },
  config: { format: 'environment', path: '/etc/etcd.env' },
}
const apart = { walDir: '/logs/wal' }

test.each<[string, string | undefined, Partial<EtcdLayout>, string]>([
  ['with the data', undefined, {}, ''],
  ['with the data, and said so', '/data/member/wal/', {}, ''],
  ['apart, as the inventory says', '/logs/wal/', apart, ''],
  ['apart, as a container sees it', '/l/wal', { ...apart, mounts: { '/logs': '/l' } }, ''],
  ['with the data, as a container sees it', '/d/member/wal', { mounts: { '/data': '/d' } }, ''],
  [
    'apart, and the inventory does not know',
    '/logs/wal',
    {},
    'etcd on h1 stores its WAL in /logs/wal, but the inventory specifies /data/member/wal. Set "walDir: /logs/wal" under "etcd" in the inventory.',
  ],
  [
    'with the data, against the inventory',
    undefined,
    apart,
    'etcd on h1 stores its WAL in /data/member/wal, but the inventory specifies /logs/wal. Remove "walDir" under "etcd" in the inventory.',
  ],
])('a log that lies %s', (_where, given, over, why) => {
  const settings = new Map(given === undefined ? [] : [['wal-dir', given]])
  expect(
    judgeLogLocation({ host: 'h1', layout: { ...layout, ...over }, settings, mounts: over.mounts }),
  ).toBe(why)
})
