import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import process from 'node:process'
import type { Client } from '@temporalio/client'
import { preparePostgres } from '../audit/record/postgres.ts'
import { onlyServer, startWorkerProcess } from '../cli/worker-process.ts'
import { openConnection } from '../client/connection.ts'
import type { HostsLab } from '../lab/hosts/handle.ts'
import { startHostsLab } from '../lab/hosts/lab.ts'
import { packageRoot } from '../lab/layout.ts'
import type { PostgresServer } from '../lab/postgres.ts'
import { createBinaryFinder } from '../lab/programs/binaries.ts'
import { runCommand } from '../lab/programs/run-command.ts'
import { findTemporalServer } from '../lab/programs/temporal-server-programs.ts'
import { startTemporal } from '../lab/temporal.ts'
import { startTemporalOnPostgres } from '../lab/temporal-postgres.ts'
import { attributeNames } from '../worker/search-attributes.ts'
import { bareRun, type BareWorker, startBareWorker } from './bare.ts'
import { processorMs } from './usage.ts'

/** Hosts with a cluster that Quorate and the scripts in `peers/` can change. */
export interface World {
  readonly lab: HostsLab
  readonly directory: string
  readonly client: Client
  readonly workerPid: number
  readonly bare: BareWorker
  /** The variables for the scripts in `peers/`, which `peers/cluster.sh` describes. */
  readonly peerEnvironment: Readonly<Record<string, string>>
  /** Runs a script of `peers/`. Throws if it fails. */
  bash(script: string, ...args: readonly string[]): Promise<void>
  /**
   * Runs so many empty steps on Temporal, and then the script with the checks of Quorate. That shows what durable steps and
   * these checks cost without any code of Quorate.
   */
  alike(steps: number, script: string, ...args: readonly string[]): Promise<void>
  /** Runs a runbook with `quorate run`. Throws unless the run succeeds. */
  quorate(runbook: string, inputs: Readonly<Record<string, string>>): Promise<void>
  close(): Promise<void>
}

export interface WorldOptions {
  /** The texts of more runbooks. */
  readonly runbooks: readonly string[]
  /** After each run, prints how long each step took and how much processor time was used. */
  readonly profile: boolean
  /** Uses the real Temporal server instead of the dev server, and keeps its data and the record in Postgres. */
  readonly postgres: boolean
  readonly say: (line: string) => void
}

export const peersDirectory = join(packageRoot(), 'bench', 'peers')
export const command = join(packageRoot(), 'cli', 'bootstrap.mjs')

/** The port at which every member tells its health without TLS. */
export const healthPort = 2381

export async function startWorld({ runbooks, profile, postgres, say }: WorldOptions): Promise<World> {
  const directory = mkdtempSync(join(process.env['QUORATE_BENCH'] ?? tmpdir(), 'quorate-bench-'))
  const closers: (() => Promise<unknown>)[] = [
    async () => rmSync(directory, { recursive: true, force: true }),
  ]
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).toReversed()) await closer()
  }
  try {
    const lab = await startHostsLab({
      directory: join(directory, 'lab'),
      version: '3.6',
      versions: ['3.5'],
      environment: { ETCD_LISTEN_METRICS_URLS: `http://0.0.0.0:${healthPort}` },
      onProgress: say,
    })
    closers.push(() => lab.stop())
    const finder = createBinaryFinder({ onProgress: say })
    const { path: binary } = await finder.temporal()
    const [logFile, databaseFile] = [join(directory, 'temporal.log'), join(directory, 'temporal.db')]
    const temporal = postgres
      ? await startTemporalOnPostgres(await findTemporalServer(say), logFile)
      : await startTemporal({ binary, logFile, databaseFile, searchAttributes: attributeNames })
    closers.push(() => temporal.stop())
    const record = 'postgres' in temporal && (await recordIn(temporal.postgres))
    const own = join(directory, 'runbooks')
    mkdirSync(own)
    for (const [at, text] of runbooks.entries()) writeFileSync(join(own, `${at}.yaml`), text)
    const worker = await startWorkerProcess({
      directory: join(directory, 'worker'),
      address: temporal.address,
      inventory: lab.inventory,
      mark: { lab: `bench-${process.pid}` },
      environment: { ...process.env, QUORATE_RUNBOOKS: own, ...record },
      say,
      signal: new AbortController().signal,
    })
    closers.push(() => worker.stop())
    const workerPid = Number(readFileSync(join(directory, 'worker', 'worker.pid'), 'utf8'))
    const connection = await openConnection({ environment: onlyServer({}, temporal.address) })
    closers.push(() => connection.close())
    const bare = await startBareWorker(connection, directory, lab)
    closers.push(async () => bare.stop())
    const used = () => ({ worker: processorMs(workerPid), temporal: processorMs(temporal.pid() ?? 0) })
    const peerEnvironment = await preparePeers(lab, directory, dirname((await finder.etcd('3.6')).etcdctl))
    const quorateEnvironment = {
      ...onlyServer(process.env, temporal.address),
      QUORATE_HOME: directory,
      QUORATE_RUNBOOKS: own,
    }
    const bash = async (script: string, args: readonly string[], proofs: boolean): Promise<void> => {
      const env = { ...process.env, ...peerEnvironment, PROOFS: proofs ? 'yes' : '' }
      await runCommand('bash', [join(peersDirectory, script), ...args], { timeoutMs: TIMEOUT_MS, env })
    }
    return {
      lab,
      directory,
      client: connection.client,
      workerPid,
      bare,
      peerEnvironment,
      bash: (script, ...args) => bash(script, args, false),
      async alike(steps, script, ...args) {
        await runCommand(binary, bareRun(temporal.address, steps), {
          timeoutMs: TIMEOUT_MS,
          env: quorateEnvironment,
        })
        await bash(script, args, true)
      },
      async quorate(runbook, inputs) {
        const given = Object.entries(inputs).map(([name, value]) => `--input=${name}=${value}`)
        const args = [command, 'run', runbook, `--cluster=${lab.cluster}`, ...given]
        const before = used()
        const shown = await runCommand(process.execPath, args, {
          timeoutMs: TIMEOUT_MS,
          env: quorateEnvironment,
        })
        const after = used()
        if (profile)
          say(
            `${shown}Processor time: worker ${after.worker - before.worker} ms, Temporal ${after.temporal - before.temporal} ms`,
          )
      },
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

const TIMEOUT_MS = 5 * 60_000

async function recordIn(postgres: PostgresServer): Promise<{ readonly QUORATE_AUDIT: string }> {
  await preparePostgres(await postgres.createDatabase('record'), 'worker')
  return { QUORATE_AUDIT: postgres.url('record', 'worker') }
}

/**
 * Lets this machine and each host connect to the hosts with SSH by their names, and keeps the connections open. Returns
 * the variables for the scripts.
 */
async function preparePeers(
  lab: HostsLab,
  directory: string,
  programs: string,
): Promise<Readonly<Record<string, string>>> {
  const ssh = join(lab.directory, 'ssh')
  const [backups, configuration] = [join(directory, 'backups'), join(directory, 'ssh-config')]
  mkdirSync(backups)
  writeFileSync(configuration, sshConfiguration(lab, ssh, directory))
  for (const { name } of lab.hosts) {
    await runOn(lab, name, `install -d -m 0700 ${ROOT_SSH}`)
    await lab.writeFile(name, `${ROOT_SSH}/config`, sshConfiguration(lab, ROOT_SSH, ROOT_SSH))
    for (const file of ['id_ed25519', 'known_hosts'])
      await lab.writeFile(name, `${ROOT_SSH}/${file}`, readFileSync(join(ssh, file), 'utf8'))
    await runOn(lab, name, `chmod 0600 ${ROOT_SSH}/*`)
    await runCommand('ssh', ['-F', configuration, name, 'true'], { timeoutMs: TIMEOUT_MS })
  }
  const pki = join(lab.directory, 'pki')
  const members = Object.values(lab.members).map((host) => `https://${lab.host(host).endpoint}`)
  return {
    ...Object.fromEntries(lab.hosts.map(({ name, address }) => [name, address])),
    PATH: [programs, process.env['PATH']].join(delimiter),
    SSH_CONFIG: configuration,
    BINARIES: join(lab.directory, 'binaries'),
    BACKUPS: backups,
    ETCDCTL_ENDPOINTS: members.join(','),
    ETCDCTL_CACERT: join(pki, 'ca.crt'),
    ETCDCTL_CERT: join(pki, 'client.crt'),
    ETCDCTL_KEY: join(pki, 'client.key'),
  }
}

const ROOT_SSH = '/root/.ssh'

/** The cipher is the fastest one on processors with AES instructions, and not the default of OpenSSH. */
const sshConfiguration = (lab: HostsLab, keys: string, sockets: string): string => `Host *
  User ops
  IdentityFile ${keys}/id_ed25519
  UserKnownHostsFile ${keys}/known_hosts
  Ciphers aes128-gcm@openssh.com
  ControlMaster auto
  ControlPath ${sockets}/%h
  ControlPersist yes
  ServerAliveInterval 10
${lab.hosts.map(({ name, address }) => `Host ${name}\n  HostName ${address}\n`).join('')}`

/** Runs a shell script on a host as root, without the network. Throws if it fails. */
export async function runOn(lab: HostsLab, host: string, script: string): Promise<void> {
  const { code, stderr } = await lab.run(host, ['sh', '-c', `set -e\n${script}`])
  if (code !== 0) throw new Error(`A script of the benchmark failed on lab host ${host}: ${stderr.trim()}`)
}
