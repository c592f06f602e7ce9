import { createHash } from 'node:crypto'
import { type IncomingMessage, request as plain } from 'node:http'
import { request as secure } from 'node:https'
import { proxyFor } from '../../../../dsl/util/proxy.ts'
import { proxyUrl, requestThrough } from '../../../common/http/proxy.ts'

/** A signed request, as the AWS SDK passes it to its `requestHandler`. */
interface SignedRequest {
  readonly method: string
  readonly protocol: string
  readonly hostname: string
  readonly port?: number
  readonly path: string
  readonly query?: Readonly<Record<string, string | readonly string[] | null>>
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array
}

/** Idle timeouts after which a store is considered dead. Uploads and downloads get the longer timeout. */
const silentMs = { asking: 10_000, moving: 30_000 }

/** Sends the SDK's requests. The SDK's own handler has no proxy support and retries stalled requests. */
export function s3Transport(signal: AbortSignal) {
  return {
    async handle(request: SignedRequest) {
      const { method, body, query = {} } = request
      const isMoving = body !== undefined || query['x-id'] === 'GetObject'
      const answer = await send(request, isMoving ? silentMs.moving : silentMs.asking, signal)
      if (method === 'HEAD') answer.resume()
      const headers = Object.entries(answer.headers).map(([name, value]) => [name, String(value)])
      return {
        response: { statusCode: answer.statusCode ?? 0, headers: Object.fromEntries(headers), body: answer },
      }
    },
  }
}

async function send(request: SignedRequest, limitMs: number, outer: AbortSignal): Promise<IncomingMessage> {
  const { method, body, headers: signed } = request
  const url = urlOf(request)
  const silence = () => new Error(`no response for ${limitMs / 1000} s`)
  const stop = new AbortController()
  const abort = () => stop.abort(outer.reason)
  outer.throwIfAborted()
  outer.addEventListener('abort', abort, { once: true })
  const forget = () => outer.removeEventListener('abort', abort)
  const headers = Object.fromEntries(
    Object.entries(signed).filter(([name]) => name.toLowerCase() !== 'expect'),
  )
  const options = { method, headers, signal: stop.signal }
  const proxy = proxyFor(url, process.env)
  const tunnelTimer = setTimeout(() => stop.abort(silence()), limitMs)
  try {
    const sent = proxy
      ? await requestThrough(proxyUrl(proxy), url, options)
      : (url.protocol === 'https:' ? secure : plain)(url, options)
    clearTimeout(tunnelTimer)
    return await new Promise((resolve, reject) => {
      let answer: IncomingMessage | undefined
      // `ClientRequest.setTimeout` takes effect only after the socket has connected.
      sent.on('socket', (socket) => socket.setTimeout(limitMs))
      sent.setTimeout(limitMs, () => (answer ?? sent).destroy(silence()))
      sent.on('error', reject).once('close', forget)
      sent.once('response', (response) => resolve((answer = response.on('error', () => {}))))
      sent.end(body)
    })
  } catch (error) {
    clearTimeout(tunnelTimer)
    forget()
    throw stop.signal.aborted ? stop.signal.reason : error
  }
}

function urlOf({ protocol, hostname, port, path, query = {} }: SignedRequest): URL {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    [value ?? ''].flat().map((one) => `${encodeURIComponent(name)}=${encodeURIComponent(one)}`),
  )
  return new URL(
    `${protocol}//${hostname}${port ? `:${port}` : ''}${path}${pairs.length > 0 ? '?' : ''}${pairs.join('&')}`,
  )
}

/**
 * Adds the MD5 digest of the request body. Buckets with object lock require it, and support for newer checksums varies.
 * Source: Amazon S3 API reference, PutObject, `Content-MD5`.
 */
export function addDigest(request: { headers: Record<string, string>; readonly body?: unknown }): void {
  if (request.body instanceof Uint8Array || typeof request.body === 'string')
    request.headers['content-md5'] = createHash('md5').update(request.body).digest('base64')
}
