import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect } from '@jest/globals'
import { type TemporalConnection, openConnection } from '../../client/connection.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { type EtcdTls } from '../../lab/etcd-client.ts'
import type { HostsLab } from '../../lab/hosts/handle.ts'
import { type HostsLabOptions, startHostsLab } from '../../lab/hosts/lab.ts'
import { whyNoHostsLab } from '../../lab/hosts/requirements.ts'
import { hasKubernetes } from '../../lab/programs/kubernetes-programs.ts'
import { startTemporal, type TemporalServer } from '../../lab/temporal.ts'
import type { RunMemo } from '../../workflows/contract/run-api.ts'
import { type Inputs, type ServerProcess, type Started, startRun, workerProcess } from '../support/world.ts'
import { clusterNow } from '../support/membership.ts'
import { attributeNames } from '../../worker/monitoring/search-attributes.ts'

/**
 * A cluster on real hosts, a Temporal server and a worker for one test file. The functions in `support/` that take a
 * `ClusterAccess` accept this world too.
 */
export interface HostsWorld {
  readonly lab: HostsLab
  readonly temporal: TemporalServer
  readonly connection: TemporalConnection
  readonly directory: string
  /** The environment variables that point a worker or a `quorate` command at this world. */
  readonly environment: Readonly<Record<string, string>>
  readonly worker: ServerProcess
  /** The client endpoints of all member hosts and spares, as `ADDRESS:PORT`. */
  readonly endpoints: readonly string[]
  readonly tls?: EtcdTls
  start(runbook: string, inputs: Inputs, memo?: RunMemo): Promise<Started>
  close(): Promise<void>
}

export interface HostsWorldOptions extends Omit<HostsLabOptions, 'directory' | 'keep'> {
  /** Called after the hosts are up and before the worker starts, because bare hosts need an inventory first. */
  readonly prepare?: (lab: HostsLab) => void
  /** Additional environment variables for the worker, such as `QUORATE_RUNBOOKS`. */
  readonly workerEnvironment?: Readonly<Record<string, string>>
}

/**
 * `describe` for tests that need a hosts lab. They are skipped if this machine cannot run one; `npm run test:full` prints why.
 * With `CI=true` they are never skipped, so a missing package fails them.
 */
export const describeOnHosts: (name: string, tests: () => void) => void = canHaveHosts()
  ? describe
  : describe.skip

/** The same for a lab with `kubeadm`. Also skipped if the Kubernetes binaries are not on this machine. */
export const describeOnKubeadm: typeof describeOnHosts =
  canHaveHosts() && (process.env['CI'] === 'true' || hasKubernetes()) ? describe : describe.skip

export async function startHostsWorld(options: HostsWorldOptions = {}): Promise<HostsWorld> {
  const { workerEnvironment = {}, prepare, ...labOptions } = options
  const directory = mkdtempSync(join(tmpdir(), 'quorate-hosts-'))
  const closers: (() => Promise<unknown>)[] = []
  const close = async (): Promise<void> => {
    const problems: unknown[] = []
    // The lab must be stopped even if an earlier closer fails.
    for (const closer of closers.toReversed()) await closer().catch((error: unknown) => problems.push(error))
    rmSync(directory, { recursive: true, force: true })
    if (problems.length > 0) throw problems[0]
  }
  try {
    const lab = await startHostsLab({ ...labOptions, directory: join(directory, 'lab') })
    closers.push(() => lab.stop())
    prepare?.(lab)
    const temporal = await startTemporal({
      binary: (await createBinaryFinder().temporal()).path,
      logFile: join(directory, 'temporal.log'),
      databaseFile: join(directory, 'temporal.db'),
      searchAttributes: attributeNames,
    })
    closers.push(() => temporal.stop())
    const environment = {
      TEMPORAL_ADDRESS: temporal.address,
      TEMPORAL_NAMESPACE: temporal.namespace,
      QUORATE_INVENTORY: lab.inventory,
      QUORATE_STATE: join(directory, 'state'),
      QUORATE_HEARTBEAT_TIMEOUT: '2s',
      ...workerEnvironment,
    }
    const worker = workerProcess(environment, directory)
    closers.push(() => worker.stop())
    await worker.start()
    const connection = await openConnection({ environment: { ...process.env, ...environment } })
    closers.push(() => connection.close())
    const { endpoints, tls } = lab
    const access = { endpoints, ...(tls && { tls }) }
    const start = (runbook: string, inputs: Inputs, memo?: RunMemo) =>
      startRun(connection, runbook, inputs, memo)
    return { lab, temporal, connection, directory, environment, worker, ...access, start, close }
  } catch (error) {
    await close()
    throw error
  }
}

function canHaveHosts(): boolean {
  return process.env['CI'] === 'true' || whyNoHostsLab() === undefined
}

/** Runs a shell script on a host and returns its trimmed stdout. Throws if the exit code is not 0. */
export async function shell(lab: HostsLab, host: string, script: string): Promise<string> {
  const { code, stdout, stderr } = await lab.run(host, ['sh', '-c', script])
  if (code !== 0) throw new Error(`${script} on ${host} ended with ${code}: ${stderr}${stdout}`)
  return stdout.trim()
}

/** Returns the lab's full etcd version for a minor version. */
export function versionOf({ versions }: Pick<HostsLab, 'versions'>, minor: string): string {
  const version = versions.find((each) => each.startsWith(`${minor}.`))
  if (version === undefined) throw new Error(`The lab has no etcd ${minor}, only ${versions.join(', ')}.`)
  return version
}

/** Checks that systemd does not start etcd on a host, and that its data directory was renamed. */
export async function expectFenced({ lab }: HostsWorld, host: string): Promise<void> {
  expect((await lab.run(host, ['systemctl', 'start', 'etcd.service'])).code).not.toBe(0)
  expect(await shell(lab, host, 'ls -d /var/lib/etcd*')).toMatch(/^\/var\/lib\/etcd\.quorate-\S+$/)
}

/** Returns the files on the hosts and the membership. Both stay the same if a run changes nothing. */
export async function hostsFootprint(world: HostsWorld): Promise<unknown> {
  const { listed } = await clusterNow(world)
  const files = await Promise.all(
    world.lab.hosts.map(async ({ name }) => ({ name, files: await shell(world.lab, name, footprintScript) })),
  )
  return { listed, files }
}

/** Lists data files by name only, because a running member changes their contents. */
const footprintScript = `
ls -1d /var/lib/etcd* /etc/etcd/* /opt/etcd/* 2>/dev/null
readlink /opt/etcd/current
ls -l /etc/systemd/system/etcd.service /etc/systemd/system/multi-user.target.wants 2>/dev/null
cat /etc/etcd/etcd.env /etc/etcd/etcd.yaml /etc/service/etcd/run /usr/local/sbin/etcd-start 2>/dev/null
true
`
