import { rmSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { openStore } from '../../audit/record/open.ts'
import { serveSite } from '../../audit/site/serve.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { endMarked, markEnvironment } from '../../lab/marker.ts'
import type { TemporalBinary } from '../../lab/programs/binaries.ts'
import { startTemporal, type TemporalServer } from '../../lab/temporal.ts'
import { attributeNames } from '../../worker/monitoring/search-attributes.ts'
import { directoriesIn } from '../files/directories-in.ts'
import type { Up } from '../home.ts'
import { prepareKeptRuns, reservePagePorts } from './runs.ts'
import {
  READY_WITHIN_MS,
  startWorkerProcess,
  type WorkerOptions,
  type WorkerProcess,
} from './worker-process.ts'
import { startConsole } from './console.ts'
import type { SigningKey } from '../../client/signing.ts'
import { makeDirectory } from '../../disk/durable.ts'

export interface ServersOptions {
  /** The directory for the logs, Temporal's database and the audit log. Two stacks cannot share a directory. */
  readonly directory: string
  /** Tags the server processes. Stays the same across starts in this directory. */
  readonly id: string
  readonly binary: TemporalBinary
  /** Which runs from earlier sessions to retain. */
  readonly runs: 'none' | 'ended' | 'all'
  readonly say: (line: string) => void
}

/** A Temporal dev server, the audit log pages and, on request, a worker, all on this machine. */
export type Servers = Awaited<ReturnType<typeof startServers>>

/** The servers without the control of the worker. */
export type ServersInUse = Omit<Servers, 'startWorker' | 'stopWorker'>

type WorkerStart = Pick<WorkerOptions, 'inventory' | 'environment' | 'signal'> & { owner?: SigningKey }

interface Stoppable {
  stop(): Promise<void>
}

/** Starts Temporal and the audit log pages. On failure, stops everything that it started. */
export async function startServers({ directory, id, binary, runs, say }: ServersOptions) {
  const marks = { temporal: { lab: `${id}-temporal` }, worker: { lab: id, host: 'worker' } }
  // The servers of a killed command take seconds to exit, and two servers must not share a database.
  await Promise.all([endMarked(marks.worker), endMarked(marks.temporal, 5000)])
  const pages = await reservePagePorts(directory)
  const [uiPort = 0, sitePort = 0, consolePort = 0] = pages.ports
  const started: Partial<Record<'temporal' | 'watch' | 'site' | 'console', Stoppable>> = {}
  let worker: WorkerProcess | undefined
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> =>
    (stopped ??= (async () => {
      // Stop the worker first, so that it does not log errors about the other servers.
      await Promise.all([worker?.stop(), started.watch?.stop(), started.console?.stop()])
      await started.site?.stop()
      await started.temporal?.stop()
      pages.release()
    })())
  try {
    // A different server version may be unable to read the database.
    const database = join(directory, `temporal-${binary.version}`)
    if (runs === 'none') rmSync(database, { recursive: true, force: true })
    if (runs !== 'all') rmSync(join(directory, 'worker.log'), { force: true })
    makeDirectory(database)
    const temporal = (started.temporal = await startTemporal({
      binary: binary.path,
      logFile: join(database, 'temporal.log'),
      databaseFile: join(database, 'temporal.db'),
      searchAttributes: attributeNames,
      environment: markEnvironment(marks.temporal),
      uiPort,
      startTimeoutMs: READY_WITHIN_MS,
    }))
    if (runs !== 'none') await prepareKeptRuns(temporal.address, runs)
    const record = join(directory, 'audit', 'record.db')
    const site = (started.site = await startSite(record, sitePort, temporal))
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
      /** Starts the worker and returns the console login link. */
      async startWorker({ environment, owner, ...options }: WorkerStart): Promise<string> {
        const { address, namespace, uiUrl } = temporal
        const up = { address, namespace, uiUrl, inventory: options.inventory, state: directory }
        const { token } = (started.console = await startConsole({
          up,
          port: consolePort,
          store: site.store,
          environment,
          owner,
          log: say,
        }))
        worker = await startWorkerProcess({
          ...options,
          directory,
          address: temporal.address,
          mark: marks.worker,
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
  { temporal, directory, recordUrl, consoleUrl }: ServersInUse,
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
    ...(runbooks !== '' && { runbooks }),
    ...(actions !== '' && { actions }),
  }
}

/** Makes the paths in a list absolute, because other commands run in other directories. */
const absoluteList = (list = ''): string => directoriesIn(list).join(delimiter)

/** Serves the audit log pages. Creates the audit log if the worker has not done so yet. */
async function startSite(record: string, port: number, { uiUrl: base, namespace }: TemporalServer) {
  await (await openStore(record)).close()
  const store = await openStore(record, { readOnly: true })
  const { url, close } = await serveSite({ store, port, ui: { base, namespace } })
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
