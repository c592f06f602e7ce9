import { mkdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname } from 'node:path'
import { Connection, type WorkflowService } from '@temporalio/client'
import { allocatePorts, isListening, LOOPBACK } from './ports.ts'
import { startServer } from './server-process.ts'

export interface TemporalOptions {
  /** The path of the Temporal CLI; see `createBinaryFinder`. */
  readonly binary: string
  /** The server's output is appended to this file. Its directory is created if needed. */
  readonly logFile: string
  /** Stores runs so that they survive a restart. Its directory is created if needed. */
  readonly databaseFile?: string
  /** Keyword search attributes. If set, the server caches attributes and is slow to notice new ones. */
  readonly searchAttributes?: readonly string[]
  /** Environment variables to add to those of this process. */
  readonly environment?: Readonly<Record<string, string>>
  /** The UI port, already reserved by the caller. */
  readonly uiPort?: number
  /** Serves neither the UI nor the HTTP API, which have no login. The caller may serve a UI on `uiPort`. */
  readonly grpcOnly?: boolean
  /** How long to wait for the server to respond. The default is 60 s. */
  readonly startTimeoutMs?: number
}

/** A Temporal dev server on 127.0.0.1 with the `default` namespace. It stops when this process exits. */
export type TemporalServer = Awaited<ReturnType<typeof startTemporal>>

/** Starts a Temporal dev server and resolves once it responds. If it never does, kills it and throws. */
export async function startTemporal(options: TemporalOptions) {
  // Unless all ports are specified, the server picks two ephemeral ones, which another program may take first.
  const lease = await allocatePorts(4)
  const [port = 0, httpPort = 0, metricsPort = 0, freePort = 0] = lease.ports
  const { uiPort = freePort } = options
  const { binary, logFile, databaseFile, searchAttributes, startTimeoutMs } = options
  for (const file of [logFile, databaseFile ?? logFile]) mkdirSync(dirname(file), { recursive: true })
  const server = await startServer(lease, {
    title: 'The Temporal dev server',
    address: `${LOOPBACK}:${port}`,
    program: binary,
    args: [
      'server',
      'start-dev',
      `--ip=${LOOPBACK}`,
      `--port=${port}`,
      ...(options.grpcOnly
        ? ['--headless', `--dynamic-config-value=${NO_HTTP_API}`]
        : [`--ui-port=${uiPort}`]),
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
    // Runs can be started once the namespace exists.
    answers: () =>
      temporalAnswers(port, 2_000, (service) => service.describeNamespace({ namespace: 'default' })),
    startTimeoutMs,
  })
  return { ...server, uiUrl: `http://${LOOPBACK}:${uiPort}`, namespace: 'default' as const }
}

/**
 * The HTTP API cannot be turned off, so it accepts only a host name that no request can have.
 * Source: Temporal, `FrontendHTTPAllowedHosts` in common/dynamicconfig/constants.go; RFC 9110, section 7.2.
 */
const NO_HTTP_API = 'frontend.httpAllowedHosts=["/"]'

/**
 * By default, the server polls for new tasks at most 20 times a second, so consecutive steps take 50 ms each.
 * Source: Temporal, `TransferProcessorMaxPollRPS` in common/dynamicconfig/constants.go.
 */
const FREQUENT_POLLS = 'history.transferProcessorMaxPollRPS=1000'

/**
 * The UI form cannot set the workflow task timeout, so runs started there use the server default. This sets that
 * default to the value of `workflowTaskTimeout`.
 * Source: Temporal, `DefaultWorkflowTaskTimeout` in common/dynamicconfig/constants.go.
 */
const LONGER_TASKS = 'history.defaultWorkflowTaskTimeout="30s"'

/**
 * Unlike other servers, the dev server reads search attribute names from its database on every use, which accounts for
 * more than half of its queries.
 * Source: Temporal, `ForceSearchAttributesCacheRefreshOnRead` in common/dynamicconfig/constants.go; `start-dev` of its CLI.
 */
const CACHED_ATTRIBUTES = 'system.forceSearchAttributesCacheRefreshOnRead=false'

/**
 * The server shares the machine with the worker, and SQLite serializes its work. Given all cores, it spends a fifth of
 * its CPU time moving work between them. Source for GOMAXPROCS: https://pkg.go.dev/runtime.
 */
const halfOfCores = (): string => String(Math.ceil(availableParallelism() / 2))

/** Returns true if `ask` succeeds in time against the Temporal server on this port of 127.0.0.1. */
export async function temporalAnswers(
  port: number,
  timeoutMs: number,
  ask: (service: WorkflowService) => Promise<unknown>,
): Promise<boolean> {
  // Check the port first, because the client takes seconds to notice that nothing is listening.
  if (!(await isListening(port))) return false
  // No interceptors, because the retry interceptor's timer would outlive the connection.
  const connection = Connection.lazy({ address: `${LOOPBACK}:${port}`, tls: false, interceptors: [] })
  try {
    await connection.withDeadline(Date.now() + timeoutMs, () => ask(connection.workflowService))
    return true
  } catch {
    return false
  } finally {
    await connection.close()
  }
}
