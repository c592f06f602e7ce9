import { expect, test } from '@jest/globals'
import { createEtcdClient } from '../../../../lab/etcd-client.ts'
import { startEtcd } from '../../../../test/support/etcd-processes.ts'
import { createEtcdPool } from '../../access/client/pool.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { compactMember } from './compact.ts'
import { clientUrl } from '../../../../dsl/etcd/layout.ts'

const MiB = 2 ** 20

test('a compacted member counts the space as free at once', async () => {
  const etcd = await startEtcd({ size: 3, minor: '3.7' })
  const pool = createEtcdPool()
  const client = createEtcdClient(clientUrl(layoutOn(etcd.inventory, 'a')).replace('http://', ''))
  const context = { signal: new AbortController().signal, progress: () => undefined }
  const { endpoint } = pool.cluster(etcd.inventory)
  const members = ['a', 'b', 'c'].map((host) => endpoint(host))
  try {
    for (let round = 0; round < 5; round++) {
      let revision = 0
      for (let times = 0; times < 20; times++) {
        const put = await client.put('same', 'x'.repeat(MiB), 5000)
        if (put.kind === 'acknowledged') revision = put.revision
      }
      for (const member of members) expect(await compactMember(context, member, revision)).not.toBe('silent')
      const told = await Promise.all(members.map((member) => member.status()))
      expect(Math.max(...told.map(({ dbInUseBytes }) => dbInUseBytes))).toBeLessThan(6 * MiB)
    }
  } finally {
    client.close()
    pool.close()
    await etcd.end()
  }
})
