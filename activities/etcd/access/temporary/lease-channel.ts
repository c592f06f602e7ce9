// etcd cannot revoke several leases in one request, and a gRPC client's work for each call would be most of a recovery's CPU
// time. Source: gRPC over HTTP2, doc/PROTOCOL-HTTP2.md in grpc/grpc.
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2'
import { checkServerIdentity, connect as connectTls } from 'node:tls'
import { status } from '@grpc/grpc-js'
import { openBridge } from '../client/bridge.ts'
import type { Channel } from '../client/channel.ts'
import { EtcdError } from '../client/errors.ts'
import { methodNamed } from '../client/grpc-call.ts'
import type { TlsMaterial } from '../client/tls-files.ts'
import type { MemberDialer } from '../client/way.ts'

interface LeaseTarget {
  readonly host: string
  readonly url: string
  readonly way: MemberDialer
  readonly material: TlsMaterial
  /** Cancels all requests about leases. */
  readonly signal: AbortSignal
}

const leaseMethods: ReadonlySet<string> = new Set([
  'LeaseTimeToLive',
  'LeaseGrant',
  'LeaseRevoke',
  'LeaseKeepAlive',
])

/**
 * Returns a channel that sends requests about leases as plain HTTP/2, and all others through `channel`. An array of
 * requests is sent as one stream, and gets an array of responses.
 */
export function leaseChannel(channel: Channel, { host, url, way, material, signal }: LeaseTarget): Channel {
  let opening: Promise<ClientHttp2Session> | undefined
  const open = async (call: string, timeoutMs: number) => {
    const reached = await way.connect(timeoutMs)
    if ('silence' in reached)
      throw new EtcdError({
        host,
        url,
        call,
        words: 'no connection',
        grpcCode: status.UNAVAILABLE,
        ...reached,
      })
    const bridge = await openBridge(reached.stream)
    const createConnection = () =>
      connectTls({
        ...material,
        path: bridge.path,
        ALPNProtocols: ['h2'],
        checkServerIdentity: (_name, certificate) => checkServerIdentity(new URL(url).hostname, certificate),
      })
    // Each request reports the failure of its session.
    return connect(url, { createConnection })
      .on('error', Boolean)
      .once('close', () => bridge.close())
  }
  const drop = (used = opening): void => {
    if (used === opening) opening = undefined
    used?.then((session) => session.destroy(), Boolean)
  }
  const cancel = (): void => drop()
  signal.addEventListener('abort', cancel)
  return {
    route: () => channel.route(),
    stream: (method, request, options) => channel.stream(method, request, options),
    close() {
      signal.removeEventListener('abort', cancel)
      drop()
      channel.close()
    },
    async call(call, request, options) {
      if (!leaseMethods.has(call)) return channel.call(call, request, options)
      signal.throwIfAborted()
      const used = (opening ??= open(call, options.timeoutMs))
      try {
        const { path, requestSerialize, responseDeserialize } = methodNamed(call)
        const body = Buffer.concat([request].flat().map((one) => withPrefix(requestSerialize(one))))
        const answer = await send(await used, path, body, options.timeoutMs)
        if (!Buffer.isBuffer(answer)) throw new EtcdError({ host, url, call, ...answer })
        const responses = messagesIn(answer).map(responseDeserialize)
        return Array.isArray(request) ? responses : responses[0]
      } catch (error) {
        if (!(error instanceof EtcdError) || error.silence !== undefined) drop(used)
        throw error
      }
    },
  }
}

/** Returns the body of a successful response, or why there is none. */
function send(session: ClientHttp2Session, path: string, body: Buffer, timeoutMs: number) {
  return new Promise<Buffer | { readonly words: string; readonly grpcCode: number }>((resolve) => {
    const lost = { words: 'the connection was closed', grpcCode: status.UNAVAILABLE }
    if (session.closed || session.destroyed) return resolve(lost)
    const late = () =>
      resolve({ words: `no response within ${timeoutMs} ms`, grpcCode: status.DEADLINE_EXCEEDED })
    const [timer, chunks]: [NodeJS.Timeout, Buffer[]] = [setTimeout(late, timeoutMs), []]
    // A failure can come without trailers, in the headers.
    let outcome: IncomingHttpHeaders = {}
    const note = (headers: IncomingHttpHeaders) => (outcome = headers)
    session
      .request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' })
      .on('response', note)
      .on('trailers', note)
      .on('data', (chunk: Buffer) => chunks.push(chunk))
      .on('error', Boolean)
      .on('close', () => {
        clearTimeout(timer)
        const grpcCode = Number(outcome['grpc-status'])
        if (grpcCode > 0)
          resolve({ words: String(outcome['grpc-message']).replace(/^etcdserver: /, ''), grpcCode })
        else resolve(grpcCode === 0 && chunks.length > 0 ? Buffer.concat(chunks) : lost)
      })
      .end(body)
  })
}

/** A message starts with a compression flag and its length. */
const prefixBytes = 5

function withPrefix(message: Buffer): Buffer {
  const whole = Buffer.concat([Buffer.alloc(prefixBytes), message])
  whole.writeUInt32BE(message.length, 1)
  return whole
}

function messagesIn(body: Buffer): Buffer[] {
  const messages: Buffer[] = []
  for (let at = 0; at < body.length;)
    messages.push(body.subarray(at + prefixBytes, (at += prefixBytes + body.readUInt32BE(at + 1))))
  return messages
}
