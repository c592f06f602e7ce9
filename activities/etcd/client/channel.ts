import { isIP } from 'node:net'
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
import { type EtcdMethod, etcdMethods } from './proto.ts'
import type { TlsMaterial, TlsSource } from './tls-files.ts'

/** The timeout of one call, and a signal that cancels it. */
export interface CallOptions {
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

/** A connection to one member, shared by many calls. */
export interface Channel {
  call(method: string, request: object, options: ChannelCall): Promise<unknown>
  /** Makes a call that has many answers. */
  stream(method: string, request: object, options: ChannelCall): AsyncIterable<unknown>
  close(): void
}

export interface ChannelCall extends CallOptions {
  readonly timeoutMs: number
  /** The authentication token of an etcd user. */
  readonly token?: string
}

export interface ChannelTarget {
  readonly host: string
  readonly url: string
  /** TLS files for https. Without them the client trusts Node's own authorities and sends no certificate. */
  readonly tls?: TlsSource
}

/**
 * Opens a channel to one member's client URL. The first call connects. A call connects again if the TLS files have
 * changed, or if the last connection failed or went silent. It does so at once, without gRPC's two-minute back-off,
 * because callers wait for members to come back. Every call has a deadline, and no call is retried.
 */
export function openChannel(target: ChannelTarget): Channel {
  const { protocol } = new URL(target.url)
  let current: Connection | undefined
  const connect = async (): Promise<Connection> => {
    const material = protocol === 'https:' ? await target.tls?.() : undefined
    if (current && current.material === material && !current.abandoned) return current
    // An abandoned connection stays open until its pending calls have ended.
    if (current && (!current.abandoned || current.pending === 0)) current.client.close()
    // To load the TLS files takes longer than to learn that a member is still down.
    const trust = current && current.material === material ? current.trust : trustFor(target.url, material)
    current = {
      material,
      trust,
      client: clientFor(target.url, trust),
      pending: 0,
      answers: 0,
      abandoned: false,
    }
    return current
  }
  return {
    async *stream(method, request, options) {
      const used = await connect()
      used.pending++
      try {
        yield* answers({ ...target, client: used.client, method }, request, options)
      } finally {
        used.pending--
        if (used.pending === 0 && used !== current) used.client.close()
      }
    },
    call: async (method, request, options) => {
      const used = await connect()
      const { answers } = used
      used.pending++
      try {
        const answer = await unary({ ...target, client: used.client, method }, request, options)
        used.answers++
        return answer
      } catch (error) {
        const code = error instanceof EtcdError ? error.code : undefined
        if (code !== 'noAnswerInTime') used.answers++
        if (code === 'unreachable' || used.answers === answers) used.abandoned = true
        throw error
      } finally {
        used.pending--
        if (used.pending === 0 && used !== current) used.client.close()
      }
    },
    close() {
      current?.client.close()
      current = undefined
    },
  }
}

interface Connection {
  readonly client: Client
  readonly material: TlsMaterial | undefined
  readonly trust: ChannelCredentials
  /** The number of calls that wait for an answer. */
  pending: number
  /** The number of calls that ended before their timeout, with or without an error. */
  answers: number
  /**
   * True if no new call may use this connection. There are two reasons:
   * - A call timed out, and no other call ended meanwhile. A host that lost power closes no connection.
   * - The connection was refused. gRPC repeats that error until a new connection is ready (gRFC A62), and a member
   *   without a quorum accepts connections but never makes one ready.
   */
  abandoned: boolean
}

function partsOf(url: string) {
  const { protocol, host: authority, hostname } = new URL(url)
  return { authority, address: hostname.replace(/^\[(.*)\]$/, '$1'), secure: protocol === 'https:' }
}

function clientFor(url: string, trust: ChannelCredentials): Client {
  const { authority, address, secure } = partsOf(url)
  return new Client(authority, trust, {
    'grpc.enable_retries': 0,
    'grpc.enable_http_proxy': 0,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.initial_reconnect_backoff_ms': 50,
    'grpc.max_reconnect_backoff_ms': 250,
    'grpc.keepalive_time_ms': 10_000,
    'grpc.keepalive_timeout_ms': 5000,
    'grpc.max_receive_message_length': 16 * 1024 * 1024,
    // TLS allows no IP address as a server name (RFC 6066), and Node warns about one. `trustFor` checks the address.
    ...(secure && isIP(address) !== 0 && { 'grpc.ssl_target_name_override': 'etcd' }),
  })
}

function trustFor(url: string, { ca, cert, key }: Partial<TlsMaterial> = {}): ChannelCredentials {
  const { address, secure } = partsOf(url)
  if (!secure) return credentials.createInsecure()
  return credentials.createSsl(ca ?? null, key ?? null, cert ?? null, {
    checkServerIdentity: (_name, certificate) => checkServerIdentity(address, certificate),
  })
}

interface Call extends ChannelTarget {
  readonly client: Client
  readonly method: string
}

const methods = etcdMethods()

/** Returns the arguments that every kind of call has. */
function argumentsOf({ method }: Call, request: object, { timeoutMs, token }: ChannelCall) {
  const { path, requestSerialize, responseDeserialize } = methodNamed(method)
  const metadata = new Metadata()
  if (token !== undefined) metadata.set('token', token)
  const options = { deadline: Date.now() + timeoutMs }
  return [path, requestSerialize, responseDeserialize, request, metadata, options] as const
}

/** Cancels a call when the signal aborts. Returns a function that ends this. */
function cancelledBy(signal: AbortSignal | undefined, call: { cancel(): void }): () => void {
  const cancel = () => call.cancel()
  if (signal?.aborted) cancel()
  else signal?.addEventListener('abort', cancel, { once: true })
  return () => signal?.removeEventListener('abort', cancel)
}

async function* answers(target: Call, request: object, options: ChannelCall): AsyncGenerator {
  const call = target.client.makeServerStreamRequest(...argumentsOf(target, request, options))
  const forget = cancelledBy(options.signal, call)
  try {
    yield* call
  } catch (error) {
    throw isServiceError(error) ? etcdError(target, error, options.timeoutMs) : error
  } finally {
    forget()
    call.cancel()
  }
}

const isServiceError = (error: unknown): error is ServiceError =>
  error instanceof Error && 'code' in error && 'details' in error

function unary(target: Call, request: object, options: ChannelCall) {
  return new Promise<unknown>((resolve, reject) => {
    const call = target.client.makeUnaryRequest(
      ...argumentsOf(target, request, options),
      (error, response) => {
        forget()
        if (error) reject(etcdError(target, error, options.timeoutMs))
        else resolve(response)
      },
    )
    const forget = cancelledBy(options.signal, call)
  })
}

function etcdError({ host, url, method }: Call, error: ServiceError, timeoutMs: number): EtcdError {
  const words =
    error.code === status.DEADLINE_EXCEEDED && !error.details.includes('etcdserver')
      ? `no answer within ${timeoutMs} ms`
      : connectionWords(error.details)
  return new EtcdError({
    call: method,
    host,
    url,
    words: words.replace(/^etcdserver: /, ''),
    grpcCode: error.code,
  })
}

function methodNamed(name: string): EtcdMethod {
  const method = methods.get(name)
  if (!method)
    throw new Error(
      `The etcd interface has no method ${name}. This is a mistake in Quorate: please report it.`,
    )
  return method
}
