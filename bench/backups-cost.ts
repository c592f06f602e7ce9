import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '@temporalio/client'
import { z } from 'zod'
import { collect, inOrder } from '../activities/common/in-order.ts'
import { clusterNamed } from '../activities/common/look-up.ts'
import { bucketsOf } from '../activities/etcd/backup/snapshots/bucket.ts'
import { chainAt } from '../activities/etcd/backup/continuous/chain.ts'
import { Upkeep } from '../activities/etcd/backup/continuous/upkeep.ts'
import { setBackup } from '../lab/object-store.ts'
import { allocatePorts } from '../lab/ports.ts'
import { addUnresponsiveClusters } from '../lab/silent-clusters.ts'
import { loadInventory } from '../worker/inventory/inventory.ts'
import { continuousBackupId } from '../workflows/contract/continuous-backup.ts'
import type { RunStatus } from '../workflows/contract/run-api.ts'
import { closers, startAll, waitFor } from './backups-world.ts'
import { generateSegment } from './stored-hour.ts'
import { megabytes, readCpuMs } from './usage.ts'

/** Starts a run and returns its handle once it is waiting for approval. */
async function untilQuestion(temporal: Client, runbook: string, inputs: object = {}) {
  const args = [{ cluster: 'demo', stable: '0s', ...inputs }]
  const run = await temporal.workflow.start(runbook, { workflowId: randomUUID(), taskQueue: 'quorate', args })
  await waitFor(
    'the approval request',
    async () => (await run.query<RunStatus>('status')).view.waiting?.approval !== undefined,
  )
  return run
}

const backUp = (temporal: Client) =>
  temporal.workflow.execute('etcd-backup', {
    workflowId: randomUUID(),
    taskQueue: 'quorate',
    args: [{ cluster: 'demo' }],
  })

/** Proxies requests to the store. `take` returns the request counts by kind since it was last called. */
async function startCounter(storePort: number) {
  let counts: Record<string, number> = {}
  const server = createServer((asked, answer) => {
    const { method = '', url: path = '', headers } = asked
    const kind = /[?&]prefix=/.test(path) ? 'LIST' : /\?delete/.test(path) ? 'batch DELETE' : method
    counts[kind] = (counts[kind] ?? 0) + 1
    const passed = request({ host: '127.0.0.1', port: storePort, method, path, headers }, (got) =>
      got.pipe(answer.writeHead(got.statusCode ?? 500, got.headers)),
    )
    asked.pipe(passed.on('error', () => answer.destroy()))
  })
  const lease = await allocatePorts(1)
  await once(server.listen(lease.ports[0], '127.0.0.1'), 'listening')
  closers.push(
    () => server.close().closeAllConnections(),
    () => lease.release(),
  )
  const take = (): string => {
    const all = Object.entries(counts)
    counts = {}
    return `${all.reduce((sum, [, count]) => sum + count, 0)} requests (${all.map((one) => one.join(' ')).join(', ')})`
  }
  return { endpoint: `http://127.0.0.1:${lease.ports[0]}`, take }
}

const [writes, restoredHours] = [5, 6]

/**
 * Stores one segment per second for `hours` hours, merging after each minute as a worker does, then restores six hours.
 */
export async function measureRequests(hours: number): Promise<void> {
  const { lab, temporal, backup, store } = await startAll(3, { QUORATE_CONTINUOUS_BACKUP: 'off' })
  const counter = await startCounter(store.port)
  const offsite = { s3: { ...backup.places.offsite.s3, endpoint: counter.endpoint }, unencrypted: true }
  setBackup(lab.inventory, { places: { offsite }, continuous: true })
  const startMs = Date.now()
  const taken = z.object({ outputs: z.object({ clusterId: z.string(), revision: z.int() }) })
  const { clusterId, revision: from } = taken.parse(await backUp(temporal)).outputs
  console.log(`snapshot: ${counter.take()}`)
  const inventory = await loadInventory(lab.inventory)
  const [cluster, place] = [clusterNamed(inventory, 'demo'), { host: '@offsite', directory: 'etcd' }]
  const host = (name: string): never => {
    throw new Error(`Bucket maintenance unexpectedly requested host ${name}.`)
  }
  const context = {
    signal: new AbortController().signal,
    host,
    bucket: bucketsOf(inventory, () => undefined),
  }
  const files = context.bucket('demo', place.host, context.signal)
  const [chain, upkeep, endMs] = [
    chainAt(place, 'demo', { clusterId, startMs, from }),
    new Upkeep(),
    Date.now(),
  ]
  const put = async (second: number): Promise<void> => {
    const { name, bytes } = await generateSegment({ from, endMs, second, writes })
    await files.put(`${chain.directory}/${name}`, bytes)
  }
  for (let minute = 0; minute < 60 * hours; minute++) {
    await collect(
      inOrder(
        Array.from({ length: 60 }, (_, at) => 60 * minute + at),
        8,
        put,
      ),
    )
    await upkeep.run(context, cluster, place, chain, { keepMs: 48 * 3_600_000 })
  }
  console.log(
    `${hours} hours: ${counter.take()}; ${(await collect(files.list(chain.directory))).length} objects remain`,
  )
  counter.take()
  const revision = from + Math.min(hours, restoredHours) * 3600 * writes
  const run = await untilQuestion(temporal, 'etcd-restore-to-time', { revision })
  await run.executeUpdate('approve', { args: [{ by: 'bench' }] })
  await run.result()
  console.log(
    `restore of ${revision - from} revisions, including the backups before and after: ${counter.take()}`,
  )
}

/**
 * Measures the time from the start of `etcd-recover` to its approval request, with and without continuous backups of
 * `count` unreachable clusters.
 */
export async function measureFollowers(count: number, rounds: number): Promise<void> {
  const { lab, temporal, backup, workerPid } = await startAll(3)
  setBackup(lab.inventory, { places: backup.places })
  await backUp(temporal)
  await Promise.all(['h2', 'h3'].map((host) => lab.kill(host)))
  closers.push(await addUnresponsiveClusters(lab.inventory, count, { places: backup.places }))
  const crowded = readFileSync(lab.inventory, 'utf8')
  const last = temporal.workflow.getHandle(continuousBackupId(`silent-${count - 1}`))
  const isFollowed = async () =>
    Boolean((await last.describe()).raw.pendingActivities?.[0]?.lastHeartbeatTime)
  for (let round = 0; round < rounds; round++) {
    const times: number[] = []
    for (const isCrowded of [true, false]) {
      // Both versions of the inventory list the same clusters.
      writeFileSync(
        lab.inventory,
        isCrowded ? crowded : crowded.replaceAll('continuous: true', 'continuous: false'),
      )
      await waitFor('the followers', async () => (await isFollowed()) === isCrowded)
      await sleep(20_000)
      const [beforeMs, usedMs] = [performance.now(), readCpuMs(workerPid)]
      const run = await untilQuestion(temporal, 'etcd-recover')
      times.push(performance.now() - beforeMs)
      const used = `${readCpuMs(workerPid) - usedMs} ms of CPU time and ${Math.round(megabytes(workerPid))} MB`
      console.log(
        `${isCrowded ? count : 0} followers: ${Math.round(times.at(-1) ?? 0)} ms; the worker used ${used}`,
      )
      await run.executeUpdate('reject', { args: [{ by: 'bench' }] })
      await run.result().catch(() => undefined)
    }
    console.log(`with / without: ${((times[0] ?? 0) / (times[1] ?? 0)).toFixed(2)}`)
  }
}
