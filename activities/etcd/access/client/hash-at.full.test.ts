import { afterEach, expect, test } from '@jest/globals'
import { sampled } from '../../../../test/support/breadth.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { eventually } from '../../../../test/support/until.ts'
import { compareHashes } from './compare-hashes.ts'
import { createEtcdPool } from './pool.ts'

let pool: ReturnType<typeof createEtcdPool>
let etcd: EtcdProcesses
afterEach(async () => {
  pool.close()
  await etcd.end()
})

test.each(sampled(['3.6', '3.5', '3.7', '3.4'] as const))(
  'etcd %s: a restarted member has the same hash if nothing was written since the compaction',
  async (minor) => {
    pool = createEtcdPool()
    etcd = await startEtcd({ size: 3, minor })
    const cluster = pool.cluster(etcd.inventory)
    const put = (value: string) => cluster.endpoint('a').put(Buffer.from('key'), Buffer.from(value))
    await put('old')
    const { revision } = await put('new')
    await cluster.endpoint('a').compact(revision)
    await cluster.endpoint('b').readThroughQuorum()
    await cluster.endpoint('b').defragment()
    await etcd.stop('b')
    etcd.start('b')
    const holders = ['a', 'b', 'c'].map((host) => ({ member: host, host }))
    for (const { host } of holders) await eventually(() => cluster.endpoint(host).readThroughQuorum())
    expect(await compareHashes(cluster, holders)).toMatchObject({ outcome: 'same', revision, why: '' })
  },
)
