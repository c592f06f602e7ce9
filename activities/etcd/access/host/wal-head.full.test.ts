import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { fc } from '../../../../test/support/properties.ts'
import { startEtcd } from '../../../../test/support/etcd-processes.ts'
import { createEtcdPool } from '../client/pool.ts'
import { readIdentity } from './wal-head.ts'
import { walReader } from './wal-end.ts'

test.each(['3.5', '3.6', '3.7'] as const)(
  'the log of etcd %s contains the IDs of member and cluster, and entries with valid checksums',
  async (minor) => {
    const etcd = await startEtcd({ size: 1, minor })
    const pool = createEtcdPool()
    try {
      const { memberId, clusterId } = await pool.cluster(etcd.inventory).endpoint('a').status()
      const wal = join(etcd.inventory.etcd['a']?.dataDir ?? '', 'member', 'wal')
      const segment = readdirSync(wal).find((name) => name.endsWith('.wal')) ?? ''
      expect(readIdentity(readFileSync(join(wal, segment)).subarray(0, 1024))).toEqual({
        memberId,
        clusterId,
      })
      await pool.cluster(etcd.inventory).endpoint('a').put(Buffer.from('key'), Buffer.from('a value'))
      const log = readFileSync(join(wal, segment))
      const indexes = () => {
        const reader = walReader(segment)
        reader.take(log)
        return reader.entries.map(({ index }) => index)
      }
      const all = indexes()
      expect(all).toEqual(all.map((_, at) => at + 1))
      log.write('A', log.indexOf('a value'))
      expect(indexes()).toHaveLength(all.length - 1)
    } finally {
      pool.close()
      await etcd.end()
    }
  },
)

test('other bytes have no identity, and never throw', () => {
  expect(readIdentity(Buffer.alloc(1024))).toBeUndefined()
  fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => void readIdentity(Buffer.from(bytes))))
})
