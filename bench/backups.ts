// Benchmarks backups to SeaweedFS on a process lab: `npm run bench:backups -- [--rounds 5] [--members 3]`. By default
// it measures continuous backup: its impact on client latency, and the writes lost when all hosts fail.
// `--gigabytes 0.25,8` measures memory use during a snapshot, `--hours 48` counts requests and objects, and
// `--followers 500` measures how much 500 continuous backups slow down a recovery.
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { readBackups } from '../cli/etcd/read-backups.ts'
import type { EtcdClient } from '../lab/etcd-client.ts'
import { setBackup } from '../lab/object-store.ts'
import { createBinaryFinder } from '../lab/programs/binaries.ts'
import { readWholeTimes } from '../worker/steps/continuous-backup.ts'
import { loadInventory } from '../worker/inventory/inventory.ts'
import { continuousBackupId } from '../workflows/contract/continuous-backup.ts'
import { measureFollowers, measureRequests } from './backups-cost.ts'
import { closers, startAll, waitFor } from './backups-world.ts'
import { megabytes, readCpuMs } from './usage.ts'

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    members: { type: 'string', default: '3' },
    gigabytes: { type: 'string' },
    hours: { type: 'string' },
    followers: { type: 'string' },
  },
})
const writesPerSecond = 1000

interface Written {
  readonly revision: number
  readonly atMs: number
  readonly tookMs: number
}

/** Sends writes at a fixed rate without waiting for earlier ones to complete. */
async function writeUntil(
  end: Promise<unknown>,
  clients: readonly EtcdClient[],
): Promise<readonly Written[]> {
  const [written, sent]: [Written[], Promise<void>[]] = [[], []]
  const put = async (number: number): Promise<void> => {
    const fromMs = performance.now()
    const outcome = await clients[number % clients.length]?.put(
      `bench/${number % 1000}`,
      'x'.repeat(256),
      5000,
    )
    if (outcome?.kind === 'acknowledged')
      written.push({ revision: outcome.revision, atMs: Date.now(), tookMs: performance.now() - fromMs })
  }
  const startMs = performance.now()
  const timer = setInterval(() => {
    while (sent.length < ((performance.now() - startMs) * writesPerSecond) / 1000) sent.push(put(sent.length))
  }, 2)
  await end
  clearInterval(timer)
  await Promise.all(sent)
  return written
}

const quantile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))] ?? Number.NaN

async function measureContinuous(rounds: number): Promise<void> {
  const { lab, temporal, clients, backup, workerPid } = await startAll(Number(flags.members))
  const membersMs = () =>
    lab.hosts.reduce(
      (sum, { layout }) =>
        sum + readCpuMs(parseInt(readFileSync(join(layout.root, 'var/run/etcd.pid'), 'utf8'))),
      0,
    )
  const hasEnded = async (id: string) =>
    (await temporal.workflow.getHandle(id).describe()).status.name !== 'RUNNING'
  const switchTo = async (continuous: boolean): Promise<void> => {
    setBackup(lab.inventory, { ...backup, continuous })
    if (!continuous)
      return void (await waitFor('the workflow to finish', () => hasEnded(continuousBackupId('demo'))))
    const nowMs = Date.now()
    await waitFor(
      'the backup',
      async () => ((await readWholeTimes(temporal, 'demo'))['@offsite'] ?? 0) > nowMs,
    )
    await waitFor('the snapshot', () => hasEnded('quorate-lock/demo'))
  }
  const { etcdctl } = await createBinaryFinder().etcd('3.6')
  const endpoint = lab.hosts.map(({ address, clientPort }) => `${address}:${clientPort}`).join()
  /** `watch` is the minimum cost of any continuous backup: a watcher that discards the changes. */
  const latency = async (mode: 'on' | 'off' | 'watch') => {
    await switchTo(mode === 'on')
    const words = ['watch', '--prefix', '', '--endpoints', endpoint, '--write-out', 'protobuf']
    const watcher = mode === 'watch' ? spawn(etcdctl, words, { stdio: 'ignore', detached: true }) : undefined
    await writeUntil(sleep(2000), clients)
    const before = { members: membersMs(), worker: readCpuMs(workerPid) }
    const times = (await writeUntil(sleep(8000), clients)).map(({ tookMs }) => tookMs)
    const [members, worker] = [membersMs() - before.members, readCpuMs(workerPid) - before.worker]
    watcher?.kill()
    const [median, tail] = [quantile(times, 0.5), quantile(times, 0.99)]
    console.log(
      `${mode}: ${times.length} writes, median ${median.toFixed(2)} ms, p99 ${tail.toFixed(1)} ms; CPU time: members ${members} ms, worker ${worker} ms`,
    )
    return { median, tail, members }
  }
  const pairs = []
  for (let round = 0; round < rounds; round++)
    pairs.push({ on: await latency('on'), off: await latency('off'), watch: await latency('watch') })
  for (const mode of ['on', 'watch'] as const)
    for (const figure of ['median', 'tail', 'members'] as const) {
      const ratios = pairs.map((one) => one[mode][figure] / one.off[figure])
      console.log(
        `${mode} / off, ${figure}: ${[0, 0.5, 1].map((at) => quantile(ratios, at).toFixed(2)).join(' ')} (min, median, max)`,
      )
    }
  const hosts = lab.hosts.map(({ name }) => name)
  for (let round = 0; round < rounds; round++) {
    await switchTo(true)
    const killed = sleep(30_000 + (1000 * round) / rounds).then(() => {
      // Worst case: the worker fails along with the hosts and cannot store what it has received.
      process.kill(workerPid, 'SIGSTOP')
      return Promise.all(hosts.map((host) => lab.kill(host)))
    })
    const written = await writeUntil(killed, clients)
    const [listed] = await readBackups(await loadInventory(lab.inventory), ['demo'], false)
    const { revision = 0, wholeUntil = '' } = listed?.latest ?? {}
    const lastMs = quantile(
      written.map(({ atMs }) => atMs),
      1,
    )
    const lost = written.filter((one) => one.revision > revision)
    const lostMs =
      lost.length === 0
        ? 0
        : lastMs -
          quantile(
            lost.map(({ atMs }) => atMs),
            0,
          )
    console.log(
      `members and worker down: ${lost.length} of ${written.length} writes lost, covering the last ${lostMs} ms; backup reported complete up to ${lastMs - Date.parse(wholeUntil)} ms before the last write`,
    )
    process.kill(workerPid, 'SIGCONT')
    await Promise.all(hosts.map((host) => lab.startHost(host)))
  }
}

async function measureMemory(sizes: readonly number[]): Promise<void> {
  const { lab, temporal, clients, backup, workerPid } = await startAll(1)
  setBackup(lab.inventory, { ...backup, keep: 1 })
  const value = randomBytes(750_000).toString('base64')
  let keys = 0
  for (const gigabytes of sizes) {
    while (keys < gigabytes * 1000) await clients[0]?.put(`ballast/${keys++}`, value, 60_000)
    let most = 0
    const timer = setInterval(() => (most = Math.max(most, megabytes(workerPid))), 200)
    const options = { workflowId: `backup-${gigabytes}`, taskQueue: 'quorate', args: [{ cluster: 'demo' }] }
    const startMs = Date.now()
    await temporal.workflow.execute('etcd-backup', options).finally(() => clearInterval(timer))
    console.log(
      `${gigabytes} GB: peak worker memory ${Math.round(most)} MB; ${Math.round((Date.now() - startMs) / 1000)} s`,
    )
  }
}

try {
  if (flags.gigabytes) await measureMemory(flags.gigabytes.split(',').map(Number))
  else if (flags.hours) await measureRequests(Number(flags.hours))
  else if (flags.followers) await measureFollowers(Number(flags.followers), Number(flags.rounds))
  else await measureContinuous(Number(flags.rounds))
} finally {
  for (const closer of closers.toReversed()) await closer()
}
