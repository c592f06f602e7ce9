// Measures the recovery of a cluster with many leases from its backup: `npm run bench:leases -- [--keys 330000]
// [--leases 30000]`. Each lease has one key.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { collect, inOrder } from '../activities/common/in-order.ts'
import { openChannel } from '../activities/etcd/access/client/channel.ts'
import { etcdEndpoint } from '../activities/etcd/access/client/endpoint.ts'
import { allKeys, noLease } from '../activities/etcd/access/client/keyspace.ts'
import { writeAll } from '../activities/etcd/applications/leases/rewrite.ts'
import { setBackup } from '../lab/object-store.ts'
import { closers, startAll } from './backups-world.ts'
import { timed } from './measure.ts'
import { readCpuMs, untilIdle } from './usage.ts'

const { values: flags } = parseArgs({
  options: { keys: { type: 'string', default: '330000' }, leases: { type: 'string', default: '30000' } },
})
const [keyCount, leaseCount] = [Number(flags.keys), Number(flags.leases)]

try {
  const { lab, clients, backup, environment, workerPid } = await startAll(3)
  const quorate = async (expected: number, ...words: string[]) => {
    const command = fileURLToPath(new URL('../../cli/bootstrap.mjs', import.meta.url))
    const [code] = await once(
      spawn(process.execPath, [command, ...words], { env: environment, stdio: ['ignore', 2, 2] }),
      'exit',
    )
    if (code !== expected) throw new Error(`quorate ${words.join(' ')} exited with ${code}.`)
  }
  const target = { host: 'h1', url: `http://${clients[0]?.endpoint}` }
  const channel = openChannel(target)
  closers.push(() => channel.close())
  const endpoint = etcdEndpoint({ ...target, channel, clusterVersion: async () => undefined })
  const keyspace = endpoint.keyspace(new AbortController().signal)
  const leases = await collect(inOrder(Array(leaseCount).keys(), 64, () => keyspace.grantLease(3600)))
  const writeOf = (_: unknown, at: number) => ({
    key: Buffer.from(`${at < leaseCount ? '/events' : '/objects'}/${at}`),
    value: Buffer.alloc(60, 'v'),
    lease: leases[at] ?? noLease,
  })
  await writeAll(keyspace, Array.from({ length: keyCount }, writeOf))
  setBackup(lab.inventory, { places: backup.places })
  await quorate(0, 'run', 'etcd-backup', '-c', lab.cluster)
  for (const { name, layout } of lab.hosts) {
    await lab.kill(name)
    rmSync(join(layout.dataDir, 'member'), { recursive: true })
  }
  await untilIdle(workerPid)
  const cpuBeforeMs = readCpuMs(workerPid)
  const wholeMs = await timed(async () => {
    await quorate(3, 'run', 'etcd-recover', '-c', lab.cluster, '-i', 'stable=1s')
    await quorate(0, 'approve')
    await quorate(0, 'watch')
  })
  const cpuMs = readCpuMs(workerPid) - cpuBeforeMs
  const [keys, left] = [await keyspace.count(allKeys, 0), new Set(await keyspace.leases())]
  if (keys < keyCount || leases.some((id) => left.has(id)))
    throw new Error('The restored cluster lacks keys, or has an old lease.')
  console.log(`The recovery took ${Math.round(wholeMs)} ms, and the worker used ${cpuMs} ms of CPU time.`)
} finally {
  for (const close of closers.toReversed()) await close()
}
