import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import process from 'node:process'
import type { Client } from '@temporalio/client'
import { preparePostgres } from '../audit/record/postgres.ts'
import { onlyServer, startWorkerProcess } from '../cli/stack/worker-process.ts'
import { openConnection } from '../client/connection.ts'
import { type Client as Person, connect, type CurrentRun, type NamedValues } from '../client/index.ts'
import type { HostsLab } from '../lab/hosts/handle.ts'
import { startHostsLab } from '../lab/hosts/lab.ts'
import { packageRoot } from '../lab/layout.ts'
import type { PostgresServer } from '../lab/postgres.ts'
import { createBinaryFinder } from '../lab/programs/binaries.ts'
import { runCommand } from '../lab/programs/run-command.ts'
import { findTemporalServer } from '../lab/programs/temporal-server-programs.ts'
import { startTemporal } from '../lab/temporal.ts'
import { startTemporalOnPostgres } from '../lab/temporal-postgres.ts'
import { attributeNames } from '../worker/monitoring/search-attributes.ts'
import { writePolicy } from './policy.ts'
import { bareRun, type BareWorker, startBareWorker } from './bare.ts'
import { connectBy } from './link.ts'
import { preparePeers } from './prepare-peers.ts'
import type { Setting } from './settings.ts'
import { fetchLastTimeline } from './timeline.ts'
import { measureUsage } from './usage.ts'

/** Hosts with a cluster that Quorate and the scripts in `peers/` can change. */
export interface World {
  readonly lab: HostsLab
  readonly directory: string
  readonly client: Client
  readonly person: Person
  /** Environment variables for the `quorate` command. */
  readonly environment: NodeJS.ProcessEnv
  readonly workerPid: number
  readonly bare: BareWorker
  /** Environment variables for the scripts in `peers/`, documented in `peers/cluster.sh`. */
  readonly peerEnvironment: Readonly<Record<string, string>>
  /** Runs a script from `peers/`. Throws if it fails. */
  bash(script: string, ...args: readonly string[]): Promise<void>
  /**
   * Runs `steps` empty steps on Temporal, then the script with Quorate's checks enabled. This shows the cost of durable
   * steps and those checks with no Quorate code involved.
   */
  alike(steps: number, script: string, ...args: readonly string[]): Promise<void>
  /** Runs a runbook with `quorate run`. Throws unless the run succeeds. */
  quorate(runbook: string, inputs: Readonly<Record<string, string>>): Promise<void>
  /** Runs a runbook from this process and returns its outputs. `beforeYes` is called before each approval. */
  execute(runbook: string, inputs: NamedValues, beforeYes?: () => unknown): Promise<NamedValues>
  /** Prints the profile of the last run, if profiling is on. This takes time, so call it after the measurement. */
  sayProfile(): Promise<void>
  closeWith(closer: () => Promise<unknown>): void
  close(): Promise<void>
}

export interface WorldOptions {
  readonly setting: Setting
  /** The source text of additional runbooks. */
  readonly runbooks: readonly string[]
  /** After each run, prints each step's start time and duration, and the CPU time used. */
  readonly profile: boolean
  /** Uses the real Temporal server instead of the dev server, and stores its data and the audit log in Postgres. */
  readonly postgres: boolean
  readonly say: (line: string) => void
}

export const peersDirectory = join(packageRoot(), 'bench', 'peers')
export const command = join(packageRoot(), 'cli', 'bootstrap.mjs')

/** The port on which every member serves its health endpoint without TLS. */
export const healthPort = 2381

export async function startWorld(options: WorldOptions): Promise<World> {
  const { setting, runbooks, profile, postgres, say } = options
  const { link, times } = setting
  const directory = mkdtempSync(join(process.env['QUORATE_BENCH'] ?? tmpdir(), 'quorate-bench-'))
  const closers: (() => Promise<unknown>)[] = [
    async () => rmSync(directory, { recursive: true, force: true }),
  ]
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).toReversed()) await closer()
  }
  try {
    const started = await startHostsLab({
      directory: join(directory, 'lab'),
      version: '3.6',
      versions: ['3.5'],
      spares: link === 'bastion' ? 3 : 2,
      diskGiB: 4 * times,
      environment: {
        ETCD_LISTEN_METRICS_URLS: `http://0.0.0.0:${healthPort}`,
        ...(times > 1 && { ETCD_QUOTA_BACKEND_BYTES: String(8 * 2 ** 30) }),
      },
      onProgress: say,
    })
    closers.push(() => started.stop())
    const lab = await connectBy(link, started)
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
    const { policy, keyFile } = writePolicy(directory)
    const settings = { QUORATE_RUNBOOKS: own, QUORATE_POLICY: policy }
    const worker = await startWorkerProcess({
      directory: join(directory, 'worker'),
      address: temporal.address,
      inventory: lab.inventory,
      mark: { lab: `bench-${process.pid}` },
      environment: { ...process.env, ...settings, QUORATE_CONTINUOUS_BACKUP: 'off', ...record },
      say,
      signal: new AbortController().signal,
    })
    closers.push(() => worker.stop())
    const workerPid = Number(readFileSync(join(directory, 'worker', 'worker.pid'), 'utf8'))
    const connection = await openConnection({ environment: onlyServer({}, temporal.address) })
    closers.push(() => connection.close())
    const bare = await startBareWorker(connection, directory, lab)
    closers.push(async () => bare.stop())
    const programs = dirname((await finder.etcd('3.6')).etcdctl)
    const peerEnvironment = await preparePeers(lab, { directory, programs, link })
    const person = await connect({
      by: 'bench',
      key: { file: keyFile, signer: 'bench' },
      settings: onlyServer({}, temporal.address),
    })
    closers.push(() => person.close())
    const quorateEnvironment = {
      ...onlyServer(process.env, temporal.address),
      QUORATE_HOME: directory,
      QUORATE_BY: 'bench',
      QUORATE_KEY: keyFile,
      ...settings,
    }
    const usages: string[] = []
    let hasRun = false
    const profiled = async <Value>(work: () => Promise<Value>, isRun = true): Promise<Value> => {
      const stop = measureUsage({ worker: workerPid, Temporal: temporal.pid() ?? 0, clients: process.pid })
      const value = await work()
      usages.push(stop())
      hasRun ||= isRun
      return value
    }
    const bash = async (script: string, args: readonly string[], proofs: boolean): Promise<void> => {
      const env = { ...process.env, ...peerEnvironment, PROOFS: proofs ? 'yes' : '' }
      const words = [join(peersDirectory, script), ...args]
      await profiled(() => runCommand('bash', words, { timeoutMs: TIMEOUT_MS, env }), false)
    }
    return {
      lab,
      directory,
      client: connection.client,
      person,
      environment: quorateEnvironment,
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
        await profiled(() =>
          runCommand(process.execPath, args, { timeoutMs: TIMEOUT_MS, env: quorateEnvironment }),
        )
      },
      execute: (runbook, inputs, beforeYes) =>
        profiled(async () => {
          const id = await person.start(runbook, { cluster: lab.cluster, ...inputs })
          let last: CurrentRun | undefined
          for await (const run of person.follow(id)) {
            const { waiting } = run
            if (waiting && waiting.ask !== last?.waiting?.ask) {
              if (!waiting.offers.includes('approve')) throw new Error(`${id} failed: ${waiting.message}`)
              await beforeYes?.()
              await person.decide(run, 'approve')
            }
            last = run
          }
          if (last?.outputs === undefined) throw new Error(`${id} failed: ${last?.failure}`)
          return last.outputs
        }),
      async sayProfile() {
        if (profile && hasRun) say(await fetchLastTimeline(connection.client))
        for (const usage of usages.splice(0)) if (profile) say(usage)
        hasRun = false
      },
      closeWith: (closer) => void closers.push(closer),
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

const TIMEOUT_MS = 20 * 60_000

async function recordIn(postgres: PostgresServer): Promise<{ readonly QUORATE_AUDIT: string }> {
  await preparePostgres(await postgres.createDatabase('record'), 'worker')
  return { QUORATE_AUDIT: postgres.url('record', 'worker') }
}
