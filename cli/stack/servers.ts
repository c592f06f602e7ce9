import { chmodSync, rmSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import { delimiter, join } from 'node:path'
import { openStore } from '../../audit/record/open.ts'
import { serveListener } from '../../audit/site/serve.ts'
import { createSite } from '../../audit/site/site.ts'
import { behindLogin } from '../../console/behind-login.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { endMarked, markEnvironment } from '../../lab/marker.ts'
import type { TemporalBinary } from '../../lab/programs/binaries.ts'
import { startTemporal, type TemporalOptions, type TemporalServer } from '../../lab/temporal.ts'
import { attributeNames } from '../../worker/monitoring/search-attributes.ts'
import { loginByToken } from '../console.ts'
import { directoriesIn } from '../files/directories-in.ts'
import type { Up } from '../home.ts'
import { installedTrust, type AuditTrust } from '../trust.ts'
import { prepareKeptRuns, reservePagePorts } from './runs.ts'
import {
  launchWorker,
  type LoadingWorker,
  READY_WITHIN_MS,
  startWorkerProcess,
  type WorkerOptions,
  type WorkerProcess,
} from './worker-process.ts'
import { startConsole } from './console.ts'
import { createTemporalUi, uiLimits } from './temporal-ui.ts'
import { makeDirectory } from '../../disk/durable.ts'

export interface ServersOptions {
  /** The directory for the logs, Temporal's database and the audit log. Two stacks cannot share a directory. */
  readonly directory: string
  /** Tags the server processes. Stays the same across starts in this directory. */
  readonly id: string
  readonly binary: TemporalBinary
  /** Which runs from earlier sessions to retain. */
  readonly runs: 'none' | 'ended' | 'all'
  /** For real hosts, every site requires the token. In a lab, only the console does. */
  readonly hosts: 'real' | 'lab'
  /** True if a worker will probably be started, so that its process can be launched at once. */
  readonly expectsWorker?: boolean
  /** The settings of the user who logs in with the token. */
  readonly environment: NodeJS.ProcessEnv
  readonly say: (line: string) => void
}

/** A Temporal dev server, the audit log pages and, on request, a worker, all on this machine. */
export type Servers = Awaited<ReturnType<typeof startServers>>

/** The servers without the control of the worker. */
export type ServersInUse = Omit<Servers, 'startWorker' | 'stopWorker'>

type WorkerStart = Pick<WorkerOptions, 'inventory' | 'environment' | 'signal'>

interface Stoppable {
  stop(): Promise<void>
}

/** Starts Temporal and the audit log pages. On failure, stops everything that it started. */
export async function startServers({ directory, id, binary, runs, hosts, say, ...user }: ServersOptions) {
  const isPrivate = hosts === 'real'
  const { token, ...entrance } = loginByToken(user.environment, directory)
  // Temporal and the worker create their databases and logs with the default mode.
  if (isPrivate) chmodSync(directory, 0o700)
  const protect = (site: RequestListener) => (isPrivate ? behindLogin(entrance, site) : site)
  const marks = { temporal: { lab: `${id}-temporal` }, worker: { lab: id, host: 'worker' } }
  // The servers of a killed command take seconds to exit, and two servers must not share a database.
  await Promise.all([endMarked(marks.worker), endMarked(marks.temporal, 5000)])
  const pages = await reservePagePorts(directory)
  const [uiPort = 0, sitePort = 0, consolePort = 0] = pages.ports
  const started: Partial<Record<'temporal' | 'ui' | 'watch' | 'site' | 'console', Stoppable>> = {}
  let worker: WorkerProcess | undefined
  let loading: LoadingWorker | undefined
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> =>
    (stopped ??= (async () => {
      if (loading && !worker) await endMarked(marks.worker)
      // Stop the worker first, so that it does not log errors about the other servers.
      await Promise.all([worker?.stop(), started.watch?.stop(), started.console?.stop()])
      await Promise.all([started.site?.stop(), started.ui?.stop()])
      await started.temporal?.stop()
      pages.release()
    })())
  try {
    // A different server version may be unable to read the database.
    const database = join(directory, `temporal-${binary.version}`)
    if (runs === 'none') rmSync(database, { recursive: true, force: true })
    if (runs !== 'all') rmSync(join(directory, 'worker.log'), { force: true })
    makeDirectory(database)
    if (user.expectsWorker)
      loading = launchWorker({ directory, mark: marks.worker, environment: user.environment })
    const program = {
      binary: binary.path,
      environment: markEnvironment(marks.temporal),
      startTimeoutMs: READY_WITHIN_MS,
    }
    const temporal = (started.temporal = await startTemporal({
      ...program,
      logFile: join(database, 'temporal.log'),
      databaseFile: join(database, 'temporal.db'),
      searchAttributes: attributeNames,
      uiPort,
      grpcOnly: isPrivate,
    }))
    if (isPrivate)
      started.ui = await startUi(temporal, { ...program, logFile: join(database, 'ui.log') }, uiPort, protect)
    if (runs !== 'none') await prepareKeptRuns(temporal.address, runs)
    const record = join(directory, 'audit', 'record.db')
    const verify = installedTrust({ environment: { ...user.environment, QUORATE_AUDIT: record } })
    const site = (started.site = await startSite(record, sitePort, temporal, protect, verify))
    const consoleUrl = `http://127.0.0.1:${consolePort}/`
    started.watch = watchTemporal(temporal, say)
    return {
      temporal,
      directory,
      /** Path of the worker's audit log. */
      record,
      /** URL of the audit log pages. */
      recordUrl: site.url,
      /** The console starts with the worker. */
      consoleUrl,
      /** Set if the audit log pages and the Temporal UI require the console's token. */
      token: isPrivate ? token : undefined,
      /** Starts the worker and returns the console login link. */
      async startWorker({ environment, ...options }: WorkerStart): Promise<string> {
        const { address, namespace, uiUrl } = temporal
        const up = { address, namespace, uiUrl, inventory: options.inventory, state: directory }
        started.console = await startConsole({
          up,
          port: consolePort,
          store: site.store,
          entrance,
          verify,
          environment,
          log: say,
        })
        worker = await startWorkerProcess({
          ...options,
          directory,
          address: temporal.address,
          mark: marks.worker,
          loading,
          environment: {
            QUORATE_AUDIT_URL: site.url,
            ...environment,
            QUORATE_CONSOLE_URL: consoleUrl,
            QUORATE_TEMPORAL_UI: uiUrl,
          },
          say,
        })
        return `${consoleUrl}?token=${token}`
      },
      stopWorker: async (impatience?: AbortSignal) => worker?.stop(impatience),
      /** Stops all processes and waits for them to exit. Idempotent. */
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Returns the details that other commands need in order to use the servers started by this process. */
export function announcement(
  command: Up['command'],
  { temporal, directory, recordUrl, consoleUrl, token }: ServersInUse,
  inventory: string,
  environment: NodeJS.ProcessEnv,
): Up {
  const runbooks = absoluteList(environment['QUORATE_RUNBOOKS'])
  const actions = absoluteList(environment['QUORATE_ACTIONS'])
  return {
    pid: process.pid,
    command,
    since: new Date().toISOString(),
    address: temporal.address,
    namespace: temporal.namespace,
    uiUrl: temporal.uiUrl,
    inventory,
    state: directory,
    recordUrl,
    consoleUrl,
    ...(token !== undefined && { token }),
    ...(runbooks !== '' && { runbooks }),
    ...(actions !== '' && { actions }),
  }
}

/** Makes the paths in a list absolute, because other commands run in other directories. */
const absoluteList = (list = ''): string => directoriesIn(list).join(delimiter)

type Protect = (site: RequestListener) => RequestListener

async function startUi({ address }: TemporalServer, empty: TemporalOptions, port: number, protect: Protect) {
  const ui = createTemporalUi(address, empty)
  const { close } = await serveListener(protect(ui.listener), port, undefined, uiLimits)
  return { stop: () => close().then(ui.stop) }
}

/** Serves the audit log pages. Creates the audit log if the worker has not done so yet. */
async function startSite(
  record: string,
  port: number,
  { uiUrl: base, namespace }: TemporalServer,
  protect: Protect,
  verify: AuditTrust,
) {
  await (await openStore(record)).close()
  const store = await openStore(record, { readOnly: true })
  const { url, close } = await serveListener(
    protect(createSite(store, { ui: { base, namespace }, verify })),
    port,
  )
  return { url, store, stop: () => close().then(() => store.close()) }
}

/** Restarts the server if it exits unexpectedly, so that users can experiment with killing it. */
function watchTemporal(server: TemporalServer, say: (line: string) => void): Stoppable {
  let restarting: Promise<void> | undefined
  const timer = setInterval(() => {
    if (server.pid() !== undefined || restarting !== undefined) return
    say('Temporal exited. Restarting it.')
    restarting = server
      .restart()
      .catch((error: unknown) => say(messageOf(error)))
      .finally(() => (restarting = undefined))
  }, 500)
  return {
    async stop() {
      clearInterval(timer)
      await restarting
    },
  }
}
