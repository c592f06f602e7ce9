import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { until } from '../activities/common/until.ts'
import { onlyServer, startWorkerProcess } from '../cli/stack/worker-process.ts'
import { openConnection } from '../client/connection.ts'
import { createEtcdClient } from '../lab/etcd-client.ts'
import { startStore } from '../lab/object-store.ts'
import { startProcessLab } from '../lab/process.ts'
import { createBinaryFinder } from '../lab/programs/binaries.ts'
import { provideConda } from '../lab/programs/conda-programs.ts'
import { startTemporal } from '../lab/temporal.ts'

/** The servers for the backup benchmarks: a process lab, SeaweedFS, Temporal and a worker. */

const { signal } = new AbortController()

export const waitFor = (what: string, holds: () => Promise<boolean>) =>
  until(async () => (await holds().catch(() => false)) || undefined, {
    timeoutMs: 300_000,
    signal,
    overdue: () => new Error(`Timed out waiting for ${what}.`),
  })

const directory = mkdtempSync(join(process.env['QUORATE_BENCH'] ?? tmpdir(), 'quorate-bench-'))
export const closers: (() => unknown)[] = [() => rmSync(directory, { recursive: true, force: true })]

export async function startAll(members: number, settings: Readonly<Record<string, string>> = {}) {
  await provideConda('seaweedfs', console.error)
  const finder = createBinaryFinder()
  const lab = await startProcessLab({
    directory: join(directory, 'lab'),
    programs: await finder.etcd('3.6'),
    members,
    spares: 0,
    environment: { ETCD_QUOTA_BACKEND_BYTES: String(12 * 2 ** 30) },
  })
  closers.push(() => lab.stop())
  const store = await startStore('seaweedfs', { parent: directory })
  closers.push(() => store.stop())
  const binary = (await finder.temporal()).path
  const temporal = await startTemporal({ binary, logFile: join(directory, 'temporal.log') })
  closers.push(() => temporal.stop())
  const state = join(directory, 'worker')
  const environment = {
    ...onlyServer(process.env, temporal.address),
    QUORATE_HOME: directory,
    QUORATE_STATE: state,
    ...settings,
  }
  const mark = { lab: `bench-${process.pid}` }
  const own = { directory: state, address: temporal.address, inventory: lab.inventory, mark, environment }
  const worker = await startWorkerProcess({ ...own, say: console.error, signal })
  closers.push(() => worker.stop())
  const connection = await openConnection({ environment })
  closers.push(() => connection.close())
  const connect = () =>
    lab.hosts.map(({ address, clientPort }) => createEtcdClient(`${address}:${clientPort}`))
  const clients = connect()
  closers.push(() => clients.forEach((client) => client.close()))
  const backup = {
    places: { offsite: await store.place('backups') },
    recipients: [await identityToRecipient(await generateX25519Identity())],
  }
  const workerPid = Number(readFileSync(join(state, 'worker.pid'), 'utf8'))
  return { lab, temporal: connection.client, clients, backup, store, workerPid, environment }
}
