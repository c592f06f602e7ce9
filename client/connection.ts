import { Client, Connection, isGrpcDeadlineError, isGrpcServiceError, ServiceError } from '@temporalio/client'
import { loadClientConnectConfig } from '@temporalio/envconfig'
import { endpointOf } from '../dsl/util/address.ts'
import { defined } from '../dsl/util/json.ts'
import { proxyForGrpc } from '../dsl/util/proxy.ts'
import { temporalRefusal } from '../dsl/util/temporal-refusal.ts'
import { cloudUi } from '../views/pages/run-page.ts'
import { type SignedStart, type StartProof, startStatement } from '../dsl/policy/signed.ts'
import type { SigningKey } from './signing.ts'
import { Unreachable } from './errors.ts'
import { isWorkerRunning } from './is-alive.ts'
import { type UiLinks, uiLinks } from './ui-links.ts'
import { messageOf } from '../dsl/util/text.ts'
import type { RequestSummary } from '../workflows/contract/ports.ts'
import {
  freshIdentities,
  hasOldRules,
  mixedWorkersText,
  pollerFreshSeconds,
} from '../dsl/util/worker-identity.ts'

/** The task queue that workers and commands use when QUORATE_TASK_QUEUE is unset. */
export const defaultTaskQueue = 'quorate'

/** A connection to Temporal. */
export interface TemporalConnection {
  readonly address: string
  readonly namespace: string
  /** The task queue that the workers poll for runs. */
  readonly taskQueue: string
  readonly client: Client
  /** Opens the keys that sign start requests, decisions, alerts and cancellations. */
  readonly keys?: () => ConnectionKeys
  /** Links into the Temporal UI, if its address is known. */
  readonly ui?: UiLinks
  readonly consoleUrl?: string
  /** Reads the admitted request of the run with this key from the audit log. Undefined if there is no admission. */
  readonly readRequest?: (key: string) => Promise<RequestSummary | undefined>
  /** Sends a request with a timeout. Throws `Unreachable` if there is no response. */
  ask<Answer>(request: () => Promise<Answer>, timeoutMs?: number): Promise<Answer>
  close(): Promise<void>
}

export interface ConnectionKeys {
  /** The key of a signer listed in the policy. */
  readonly key?: SigningKey | undefined
  /** The key of the owner of a worker on this machine. */
  readonly owner?: SigningKey | undefined
}

/** Returns the memo that proves who started a run. It is empty if there are no keys. */
export function proofOf(connection: TemporalConnection, start: SignedStart): { readonly proof?: StartProof } {
  const { key, owner } = connection.keys?.() ?? {}
  const { schedule } = start
  if (!key && !owner && !schedule) return {}
  const statement = startStatement(connection, start)
  return { proof: { signature: key?.sign(statement), owner: owner?.sign(statement), schedule } }
}

export interface ConnectOptions {
  readonly keys?: () => ConnectionKeys
  /** Used for values that neither the environment nor a profile sets. */
  readonly fallback?: { readonly address: string; readonly namespace: string } | undefined
  /** The address of the Temporal UI. Only Temporal Cloud has a default. */
  readonly uiUrl?: string | undefined
  /** The address of the console, for links. */
  readonly consoleUrl?: string | undefined
  readonly environment: NodeJS.ProcessEnv
  /** The sender's name in Temporal's history. Defaults to the process ID and hostname. */
  readonly identity?: string
}

/**
 * Connects using the configuration shared by all Temporal tools (TEMPORAL_ADDRESS, TEMPORAL_NAMESPACE,
 * TEMPORAL_API_KEY, TLS and profiles; see `@temporalio/envconfig`), plus QUORATE_TASK_QUEUE. Throws `Unreachable` if no
 * server responds.
 */
export async function openConnection(options: ConnectOptions): Promise<TemporalConnection> {
  const config = readConfig(options.environment)
  const given = config.connectionOptions.address ?? options.fallback?.address ?? 'localhost:7233'
  const address = endpointOf(given)
  if (address === undefined)
    throw new Unreachable(`The Temporal address is "${given}", but must be HOST:PORT, such as temporal:7233.`)
  const namespace = config.namespace ?? options.fallback?.namespace ?? 'default'
  const taskQueue = options.environment['QUORATE_TASK_QUEUE'] || defaultTaskQueue
  const { tls, apiKey, metadata } = config.connectionOptions
  const proxy = proxyForGrpc(address, options.environment)
  const connection = await connect(address, proxy, defined({ tls: tls ?? undefined, apiKey, metadata }))
  const { identity, keys, consoleUrl, uiUrl = cloudUi(address) } = options
  const client = new Client({ connection, namespace, ...defined({ identity }) })
  return {
    address,
    namespace,
    taskQueue,
    client,
    ...defined({ keys, consoleUrl }),
    ...(uiUrl === undefined ? {} : { ui: uiLinks({ base: uiUrl, namespace, taskQueue }) }),
    async ask(request, timeoutMs = ANSWER_TIMEOUT_MS) {
      try {
        return await connection.withDeadline(Date.now() + timeoutMs, request)
      } catch (error) {
        if (isUnreachable(error)) throw unreachable(address, error)
        throw error
      }
    },
    close: () => connection.close(),
  }
}

/** Returns a connection that omits the configured credentials, or undefined if there are none. */
export function connectWithoutCredentials(environment: NodeJS.ProcessEnv): Connection | undefined {
  const {
    address: given = 'localhost:7233',
    tls,
    apiKey,
    metadata = {},
  } = readConfig(environment).connectionOptions
  const { clientCertPair, ...server } = typeof tls === 'object' ? { ...tls } : { clientCertPair: undefined }
  if (!clientCertPair && apiKey === undefined && Object.keys(metadata).length === 0) return undefined
  const address = endpointOf(given) ?? given
  // An API key turns TLS on, unless the configuration turns it off: `tls` in the SDK's `ConnectionOptions`.
  const isSecure = Boolean(tls ?? apiKey !== undefined)
  return lazyConnection(
    { address, tls: isSecure && server, interceptors: [] },
    proxyForGrpc(address, environment),
  )
}

/** Returns the same connection with a different sender name in Temporal's history. */
export const withIdentity = (connection: TemporalConnection, identity: string): TemporalConnection => ({
  ...connection,
  client: new Client({ connection: connection.client.connection, namespace: connection.namespace, identity }),
})

/** Returns the identities of the workers that are polling for runs. */
export async function freshPollers(connection: TemporalConnection): Promise<readonly string[]> {
  const { client, namespace, taskQueue } = connection
  const { pollers } = await connection.ask(() =>
    client.workflowService.describeTaskQueue({
      namespace,
      taskQueue: { name: taskQueue },
    }),
  )
  return freshIdentities(pollers ?? [], Date.now())
}

/** Throws `Unreachable` if no worker is polling for runs, or if an incompatible version is. */
export async function requireWorker(connection: TemporalConnection): Promise<void> {
  const { address, taskQueue } = connection
  const workers = await freshPollers(connection)
  const old = workers.filter((one) => hasOldRules(one) && isWorkerRunning(one) !== false)
  if (old.length > 0)
    throw new Unreachable(
      `${mixedWorkersText(old, taskQueue)} If you just did, try again in ${pollerFreshSeconds} s, when Temporal no longer lists it. Nothing was started.`,
    )
  if (workers.some((one) => !hasOldRules(one))) return
  throw new Unreachable(
    `No worker is polling task queue "${taskQueue}" at ${address}. Start one with \`quorate worker\`${taskQueue === defaultTaskQueue ? '' : ', or correct QUORATE_TASK_QUEUE'}. Nothing was started.`,
  )
}

/** Checks whether an error means that there was no response, so that a retry may help. */
export function isUnreachable(error: unknown): boolean {
  if (error instanceof Unreachable || isGrpcDeadlineError(error)) return true
  if (error instanceof ServiceError && error.cause) return isUnreachable(error.cause)
  return isGrpcServiceError(error) && UNANSWERED.has(error.code)
}

const ANSWER_TIMEOUT_MS = 10_000
/** The gRPC status codes DEADLINE_EXCEEDED and UNAVAILABLE. */
const UNANSWERED: ReadonlySet<number> = new Set([4, 14])

type ConnectionOptions = NonNullable<Parameters<typeof Connection.connect>[0]>

/** Reads the Temporal client configuration. An empty variable counts as unset. */
function readConfig(environment: NodeJS.ProcessEnv): ReturnType<typeof loadClientConnectConfig> {
  const set = Object.entries(environment).flatMap(([name, value]) => (value ? [[name, value] as const] : []))
  try {
    return loadClientConnectConfig({ overrideEnvVars: Object.fromEntries(set) })
  } catch (error) {
    throw new Unreachable(`Could not read the Temporal configuration: ${whyUnreachable(error)}`)
  }
}

/**
 * Probes the server with a single request, which fails immediately if nothing is listening. `Connection.connect` would
 * wait for its full timeout and then leave its sockets open.
 */
async function connect(
  address: string,
  proxy: string | undefined,
  options: ConnectionOptions,
): Promise<Connection> {
  const probe = lazyConnection({ ...options, address, interceptors: [] }, proxy)
  try {
    await probe.withDeadline(Date.now() + ANSWER_TIMEOUT_MS, () => probe.workflowService.getSystemInfo({}))
  } catch (error) {
    throw unreachable(address, error)
  } finally {
    await probe.close()
  }
  return lazyConnection({ ...options, address }, proxy)
}

/**
 * grpc-js reads the proxy only from the environment, at channel creation, and applies its own rules:
 * https://github.com/grpc/grpc-node/blob/master/doc/environment_variables.md.
 */
function lazyConnection(options: ConnectionOptions, proxy: string | undefined): Connection {
  const { env } = process
  if (env['grpc_proxy']) return Connection.lazy(options)
  if (proxy === undefined)
    return Connection.lazy({ ...options, channelArgs: { 'grpc.enable_http_proxy': 0 } })
  env['grpc_proxy'] = proxy
  try {
    return Connection.lazy(options)
  } finally {
    delete env['grpc_proxy']
  }
}

function unreachable(address: string, error: unknown): Unreachable {
  return new Unreachable(
    temporalRefusal(address, messageOf(error)) ??
      `Temporal is not responding at ${address} (${whyUnreachable(error)}). Check the server and TEMPORAL_ADDRESS. If you have none, \`quorate up\` runs one: with --inventory FILE for your hosts, otherwise for a lab.`,
    { cause: error },
  )
}

function whyUnreachable(error: unknown): string {
  if (error instanceof ServiceError && error.cause) return whyUnreachable(error.cause)
  if (!isGrpcServiceError(error)) return messageOf(error)
  const text = error.details === '' ? error.message : error.details
  return /Last error: (?:Error: )?(.*?)\.? Resolution note/.exec(text)?.[1] ?? text
}
