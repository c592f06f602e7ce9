import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { openStore } from '../audit/record/open.ts'
import { serveSite } from '../audit/site/serve.ts'
import { prepareKeptRuns, reservePagePorts } from './stack-runs.ts'
import { createBinaryFinder, type EtcdMinor } from '../lab/programs/binaries.ts'
import { allOrFirstError } from '../lab/lab-host.ts'
import { startTemporal, type TemporalServer } from '../lab/temporal.ts'
import { attributeNames } from '../worker/search-attributes.ts'
import { createStackLab, type LabKind, type StackLab } from './stack-lab.ts'
import { startWorkerProcess, type WorkerProcess } from './worker-process.ts'
import { messageOf } from '../dsl/util/text.ts'

export interface StackOptions {
  /** Contains all files of the stack. Two stacks cannot share it. */
  readonly directory: string
  readonly etcd: EtcdMinor
  /** The number of clusters, by default 1. The first has three members, the others have one. */
  readonly clusters?: number
  /** Default `plain`. */
  readonly kind?: LabKind
  /** Keeps the runs of earlier starts in Temporal. */
  readonly keepsRuns?: boolean
  readonly environment: NodeJS.ProcessEnv
  readonly say: (line: string) => void
  readonly signal: AbortSignal
}

/** A lab, a Temporal dev server and a worker, all on this machine. */
export interface Stack {
  readonly lab: StackLab
  readonly temporal: TemporalServer
  readonly etcdVersion: string
  /** The file of the worker's record. */
  readonly record: string
  /** The address of the record's pages. */
  readonly recordUrl: string
  /** Contains the lab, the logs, Temporal's database and the record. */
  readonly directory: string
  /** Ends all processes and waits until they are gone. May be repeated. */
  stop(): Promise<void>
}

/**
 * Starts a stack. First removes the processes and the data of an earlier stack in the same directory, but not its
 * record. If the start fails or is interrupted, ends everything that it started.
 */
export async function startStack({
  directory,
  etcd,
  clusters = 1,
  kind = 'plain',
  keepsRuns = false,
  environment,
  say,
  signal,
}: StackOptions): Promise<Stack> {
  const finder = createBinaryFinder({ onProgress: say })
  const [programs, temporalBinary] = await interruptible(
    Promise.all([finder.etcd(etcd), finder.temporal()]),
    signal,
  )
  const { version } = programs
  const lab = await createStackLab({
    kind,
    say,
    directory: join(directory, kind === 'hosts' ? 'hosts-lab' : 'lab'),
    programs,
    singles: Array.from({ length: clusters - 1 }, (_, i) => `demo-${i + 2}`),
  })
  const pages = await reservePagePorts(directory)
  const [uiPort = 0, sitePort = 0] = pages.ports
  const started: { temporal?: TemporalServer; worker?: WorkerProcess; watch?: TemporalWatch; site?: Site } =
    {}
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> =>
    (stopped ??= (async () => {
      // The worker ends first, so that it does not log errors about the others.
      await Promise.all([started.worker?.stop(), started.watch?.stop(), started.site?.stop()])
      await Promise.all([lab.stop(), started.temporal?.stop()])
      pages.release()
    })())
  try {
    const more = clusters === 1 ? '' : `, ${clusters - 1} more with one member each`
    say(`Starting three etcd ${version} members and a spare host${more}, Temporal and a worker …`)
    // Another version of the server may not read the database.
    const database = join(directory, `temporal-${temporalBinary.version}`)
    if (!keepsRuns) rmSync(database, { recursive: true, force: true })
    rmSync(join(directory, 'worker.log'), { force: true })
    const temporal = startTemporal({
      binary: temporalBinary.path,
      logFile: join(database, 'temporal.log'),
      databaseFile: join(database, 'temporal.db'),
      searchAttributes: attributeNames,
      uiPort,
    }).then((server) => (started.temporal = server))
    // Waits for both even after an error or Ctrl-C, so that `stop` finds everything that was started.
    await allOrFirstError([temporal, startedOrAborted(lab.start(), lab, signal)])
    const server = await temporal
    if (keepsRuns) await prepareKeptRuns(server.address)
    const record = join(directory, 'audit', 'record.db')
    started.site = await startSite(record, sitePort, server)
    started.watch = watchTemporal(server, say)
    started.worker = await startWorkerProcess({
      directory,
      address: server.address,
      inventory: lab.inventory,
      mark: { lab: lab.id, host: 'worker' },
      environment: { QUORATE_AUDIT_URL: started.site.url, ...environment, QUORATE_TEMPORAL_UI: server.uiUrl },
      say,
      signal,
    })
    return {
      lab,
      temporal: server,
      etcdVersion: version,
      directory,
      record,
      recordUrl: started.site.url,
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}

interface Site {
  readonly url: string
  stop(): Promise<void>
}

/** Serves the pages of the record. It creates the record if the worker has not done so yet. */
async function startSite(
  record: string,
  port: number,
  { uiUrl: base, namespace }: TemporalServer,
): Promise<Site> {
  await (await openStore(record)).close()
  const store = await openStore(record, { readOnly: true })
  const { url, close } = await serveSite({ store, port, ui: { base, namespace } })
  return { url, stop: () => close().then(() => store.close()) }
}

interface TemporalWatch {
  stop(): Promise<void>
}

/** Restarts the server when it ends by itself, so that people can try to kill it. */
function watchTemporal(server: TemporalServer, say: (line: string) => void): TemporalWatch {
  let restarting: Promise<void> | undefined
  const timer = setInterval(() => {
    if (server.pid() !== undefined || restarting !== undefined) return
    say('Temporal ended. Restarting it.')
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

/** Rejects when the signal aborts. The work itself continues and ends with this process. */
function interruptible<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  return new Promise((resolve, reject) => {
    const interrupted = (): void => reject(new Error('Interrupted.'))
    if (signal.aborted) interrupted()
    signal.addEventListener('abort', interrupted, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', interrupted))
  })
}

/** Waits for the start of the lab. Stops the lab when the signal aborts. */
async function startedOrAborted(start: Promise<void>, lab: StackLab, signal: AbortSignal): Promise<void> {
  const abort = (): void => void lab.stop()
  signal.addEventListener('abort', abort, { once: true })
  if (signal.aborted) abort()
  try {
    await start
  } finally {
    signal.removeEventListener('abort', abort)
  }
}
