import { isIP, type Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import { checkServerIdentity } from 'node:tls'
import {
  type ChannelCredentials,
  Client,
  credentials,
  Metadata,
  type ServiceError,
  status,
} from '@grpc/grpc-js'
import { connectionWords, EtcdError } from './errors.ts'
import { type EtcdMethod, loadEtcdMethods } from './proto.ts'
import type { TlsMaterial } from './tls-files.ts'
import { urlParts } from './way.ts'

/** A watch sends all events of a revision in one message. */
export const maxResponseBytes = 128 * 2 ** 20

/** Returns a client for a URL. With `socketPath`, connects to that socket but still expects the member at the URL. */
export function clientFor(url: string, trust: ChannelCredentials, socketPath?: string): Client {
  const { authority, address, secure } = urlParts(url)
  return new Client(socketPath === undefined ? authority : `unix:${socketPath}`, trust, {
    'grpc.default_authority': authority,
    'grpc.enable_retries': 0,
    'grpc.enable_http_proxy': 0,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.initial_reconnect_backoff_ms': 50,
    'grpc.max_reconnect_backoff_ms': 250,
    'grpc.keepalive_time_ms': 10_000,
    'grpc.keepalive_timeout_ms': 5000,
    'grpc.max_receive_message_length': maxResponseBytes,
    // With the default of 64 KiB, a snapshot would stall for an SSH round trip after every 64 KiB.
    'grpc-node.flow_control_window': 1024 * 1024,
    // TLS forbids an IP address as the server name (RFC 6066), and Node warns about it. `trustFor` verifies the
    // address.
    ...(secure && { 'grpc.ssl_target_name_override': isIP(address) === 0 ? address : 'etcd' }),
  })
}

export function trustFor(url: string, { ca, cert, key }: Partial<TlsMaterial> = {}): ChannelCredentials {
  const { address, secure } = urlParts(url)
  if (!secure) return credentials.createInsecure()
  return credentials.createSsl(ca ?? null, key ?? null, cert ?? null, {
    checkServerIdentity: (_name, certificate) => checkServerIdentity(address, certificate),
  })
}

/**
 * Returns credentials whose sockets are destroyed when `signal` aborts. Closing a client leaves a socket open until its
 * handshake finishes, which can be never. Source: @grpc/grpc-js 1.14.7, `unref` in src/subchannel.ts.
 */
export function withSocketSignal(trust: ChannelCredentials, signal: AbortSignal): ChannelCredentials {
  const value: ChannelCredentials['_createSecureConnector'] = (...target) => {
    const connector = trust._createSecureConnector(...target)
    const connect = (socket: Socket) => connector.connect(addAbortSignal(signal, socket.on('error', Boolean)))
    return Object.create(connector, { connect: { value: connect } })
  }
  return Object.create(trust, { _createSecureConnector: { value } })
}

export interface CallLimits {
  readonly timeoutMs: number
  readonly signal?: AbortSignal
  readonly token?: string | undefined
  /**
   * Makes a member with no leader reject the call immediately. Source: etcd, `WithRequireLeader` in client/v3/ctx.go.
   */
  readonly needsLeader?: boolean
}

interface Call extends CallLimits {
  readonly host: string
  readonly url: string
  readonly client: Client
  readonly method: string
  readonly request: object
}

let methods: ReadonlyMap<string, EtcdMethod> | undefined

/** Returns the arguments common to all kinds of call. */
function argumentsOf({ method, request, token, needsLeader }: Call, deadline: number) {
  const { path, requestSerialize, responseDeserialize } = methodNamed(method)
  const metadata = new Metadata()
  if (token !== undefined) metadata.set('token', token)
  if (needsLeader) metadata.set('hasleader', 'true')
  return [path, requestSerialize, responseDeserialize, request, metadata, { deadline }] as const
}

/** Cancels a call when the signal aborts. Returns a function that removes the listener. */
function cancelledBy(signal: AbortSignal | undefined, call: { cancel(): void }): () => void {
  const cancel = () => call.cancel()
  if (signal?.aborted) cancel()
  else signal?.addEventListener('abort', cancel, { once: true })
  return () => signal?.removeEventListener('abort', cancel)
}

export async function* streamCall(target: Call): AsyncGenerator {
  const deadline = Date.now() + target.timeoutMs
  const call = target.client.makeServerStreamRequest(...argumentsOf(target, deadline))
  const forget = cancelledBy(target.signal, call)
  try {
    yield* call
  } catch (error) {
    throw isServiceError(error) ? etcdError(target, error, deadline) : error
  } finally {
    forget()
    call.cancel()
  }
}

const isServiceError = (error: unknown): error is ServiceError =>
  error instanceof Error && 'code' in error && 'details' in error

export function unaryCall(target: Call) {
  const deadline = Date.now() + target.timeoutMs
  return new Promise<unknown>((resolve, reject) => {
    const call = target.client.makeUnaryRequest(...argumentsOf(target, deadline), (error, response) => {
      forget()
      if (error) reject(etcdError(target, error, deadline))
      else resolve(response)
    })
    const forget = cancelledBy(target.signal, call)
  })
}

function etcdError({ host, url, method, timeoutMs, signal }: Call, error: ServiceError, deadline: number) {
  // etcd resets a call at its deadline (`operateHeaders` in grpc-go's internal/transport/http2_server.go), and a busy
  // worker sees that reset before its own timer fires. A token that etcd is still waiting on is reported as invalid at
  // the deadline (`isValidSimpleToken` in server/auth/simple_token.go), and that response may precede the reset.
  const endsAtDeadline = error.code === status.CANCELLED || error.code === status.UNAUTHENTICATED
  const expired = endsAtDeadline && !signal?.aborted && Date.now() >= deadline
  const grpcCode = expired ? status.DEADLINE_EXCEEDED : error.code
  const words =
    expired || (grpcCode === status.DEADLINE_EXCEEDED && !error.details.includes('etcdserver'))
      ? `no response within ${timeoutMs} ms`
      : connectionWords(error.details).replace(/^connect ENOENT .*/, 'the SSH connection was closed')
  return new EtcdError({ call: method, host, url, words: words.replace(/^etcdserver: /, ''), grpcCode })
}

export function methodNamed(name: string): EtcdMethod {
  const method = (methods ??= loadEtcdMethods()).get(name)
  if (!method)
    throw new Error(`The etcd API has no method ${name}. This is a bug in Quorate; please report it.`)
  return method
}
