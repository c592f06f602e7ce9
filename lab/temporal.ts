import { mkdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname } from 'node:path'
import { Connection } from '@temporalio/client'
import { allocatePorts, isListening } from './ports.ts'
import { ServerProcess } from './server-process.ts'

export interface TemporalOptions {
  /** The Temporal CLI, see `createBinaryFinder`. */
  readonly binary: string
  /** The server's output is appended to this file. Its directory is created. */
  readonly logFile: string
  /** Stores the runs, so that they survive a restart. Its directory is created. */
  readonly databaseFile?: string
  /** Search attributes of the type Keyword. With these, the server uses its cache and notices further ones later. */
  readonly searchAttributes?: readonly string[]
  /** Variables beside those of this process. */
  readonly environment?: Readonly<Record<string, string>>
  /** The port of the UI, which the caller has reserved. */
  readonly uiPort?: number
  /** How long the server may take to answer. The default is 60 s. */
  readonly startTimeoutMs?: number
}

/** A Temporal dev server on 127.0.0.1 with the namespace `default`. It ends with this process. */
export interface TemporalServer {
  /** `127.0.0.1:PORT`, the value for `TEMPORAL_ADDRESS`. It stays the same after a restart. */
  readonly address: string
  readonly uiUrl: string
  readonly namespace: 'default'
  /** The process number while the server runs. */
  pid(): number | undefined
  /** Ends the server and releases its ports. May be called again. */
  stop(): Promise<void>
  /** Ends the server with SIGKILL, as a crash would. The ports stay reserved for `restart`. */
  kill9(): Promise<void>
  /** Starts the server again with the same ports and database. Resolves when it answers. */
  restart(): Promise<void>
}

/** Starts a Temporal dev server. Resolves when it answers. If it does not, ends it and throws. */
export async function startTemporal(options: TemporalOptions): Promise<TemporalServer> {
  // Without given ports the server takes two ephemeral ones, which another program may use by then.
  const lease = await allocatePorts(4)
  const [port = 0, httpPort = 0, metricsPort = 0, freePort = 0] = lease.ports
  const { uiPort = freePort } = options
  const { binary, logFile, databaseFile, searchAttributes, startTimeoutMs } = options
  for (const file of [logFile, databaseFile ?? logFile]) mkdirSync(dirname(file), { recursive: true })
  const address = `${LOOPBACK}:${port}`
  const server = new ServerProcess({
    title: 'The Temporal dev server',
    address,
    program: binary,
    args: [
      'server',
      'start-dev',
      `--ip=${LOOPBACK}`,
      `--port=${port}`,
      `--ui-port=${uiPort}`,
      `--http-port=${httpPort}`,
      `--metrics-port=${metricsPort}`,
      ...(databaseFile === undefined
        ? []
        : [`--db-filename=${databaseFile}`, '--sqlite-pragma=journal_mode=WAL']),
      `--dynamic-config-value=${FREQUENT_POLLS}`,
      `--dynamic-config-value=${LONGER_TASKS}`,
      ...(searchAttributes?.map((name) => `--search-attribute=${name}=Keyword`) ?? []),
      ...(searchAttributes ? [`--dynamic-config-value=${CACHED_ATTRIBUTES}`] : []),
    ],
    environment: { GOMAXPROCS: halfOfCores(), ...options.environment },
    logFile,
    // The port is checked first, because the client takes seconds to notice that nothing listens.
    answers: async () => (await isListening(port)) && hasNamespace(address),
    ...(startTimeoutMs !== undefined && { startTimeoutMs }),
  })
  try {
    await server.start()
  } catch (error) {
    lease.release()
    throw error
  }
  return {
    address,
    uiUrl: `http://${LOOPBACK}:${uiPort}`,
    namespace: 'default',
    pid: () => server.pid,
    async stop() {
      await server.end('SIGTERM')
      lease.release()
    },
    kill9: () => server.end('SIGKILL'),
    restart: () => server.restart(),
  }
}

const LOOPBACK = '127.0.0.1'

/**
 * By default the server reads its new tasks at most 20 times a second, so a series of steps takes 50 ms each.
 * Source: Temporal, `TransferProcessorMaxPollRPS` in common/dynamicconfig/constants.go.
 */
const FREQUENT_POLLS = 'history.transferProcessorMaxPollRPS=1000'

/**
 * The UI's form cannot set the timeout of workflow tasks, so its runs have the server's. This is `workflowTaskTimeout`.
 * Source: Temporal, `DefaultWorkflowTaskTimeout` in common/dynamicconfig/constants.go.
 */
const LONGER_TASKS = 'history.defaultWorkflowTaskTimeout="30s"'

/**
 * Unlike other servers, the dev server reads the names of search attributes from its database for every use. That is more
 * than half of all its queries.
 * Source: Temporal, `ForceSearchAttributesCacheRefreshOnRead` in common/dynamicconfig/constants.go; `start-dev` of its CLI.
 */
const CACHED_ATTRIBUTES = 'system.forceSearchAttributesCacheRefreshOnRead=false'

/**
 * The server shares the machine with the worker, and does one thing after another in SQLite. With all cores it spends a fifth
 * of its processor time on passing work between them. Source of the variable: https://pkg.go.dev/runtime.
 */
const halfOfCores = (): string => String(Math.ceil(availableParallelism() / 2))

/** Once the namespace exists, runs can be started. */
async function hasNamespace(address: string): Promise<boolean> {
  // Without interceptors, because the timer of the one that retries would outlive the connection.
  const connection = Connection.lazy({ address, tls: false, interceptors: [] })
  try {
    await connection.withDeadline(Date.now() + 2_000, () =>
      connection.workflowService.describeNamespace({ namespace: 'default' }),
    )
    return true
  } catch {
    return false
  } finally {
    await connection.close()
  }
}
