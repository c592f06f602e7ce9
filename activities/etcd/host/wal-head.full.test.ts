import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { fc } from '../../../test/support/properties.ts'
import { startEtcd } from '../../../test/support/etcd-processes.ts'
import { createEtcdPool } from '../client/pool.ts'
import { readIdentity } from './wal-head.ts'

test.each(['3.5', '3.6', '3.7'] as const)(
  'the log of etcd %s contains the IDs of member and cluster',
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
