import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { errors } from 'undici'
import { createDispatcher } from '../../../common/http/dispatcher.ts'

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
export function s3Transport(signal: AbortSignal, limitsMs = silentMs) {
  const dispatcher = createDispatcher(process.env, { signal, silentMs: limitsMs.asking })
  return {
    async handle(request: SignedRequest) {
      const { method, protocol, hostname, port, body, query = {} } = request
      const limitMs = body !== undefined || query['x-id'] === 'GetObject' ? limitsMs.moving : limitsMs.asking
      const { expect: _unsupported, ...headers } = Object.fromEntries(
        Object.entries(request.headers).map(([name, value]) => [name.toLowerCase(), value]),
      )
      try {
        signal.throwIfAborted()
        const response = await dispatcher.request({
          origin: new URL(`${protocol}//${hostname}${port ? `:${port}` : ''}`).origin,
          path: pathOf(request),
          method,
          headers,
          body: body instanceof Uint8Array ? Readable.from(slicesOf(body)) : (body ?? null),
          headersTimeout: limitMs,
          bodyTimeout: limitMs,
        })
        response.body.on('error', () => {})
        if (method === 'HEAD') response.body.resume()
        const received = Object.entries(response.headers).map(([name, value]) => [name, String(value)])
        return {
          response: {
            statusCode: response.statusCode,
            headers: Object.fromEntries(received),
            body: response.body,
          },
        }
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof errors.HeadersTimeoutError)
          throw new Error(`no response for ${limitMs / 1000} s`, { cause: error })
        // The SDK retries a lost connection by its code: `NODEJS_TIMEOUT_ERROR_CODES` in Smithy's error classification.
        throw error instanceof errors.SocketError ? Object.assign(error, { code: 'ECONNRESET' }) : error
      }
    },
  }
}

/**
 * Splits a body, so that a slow upload does not count as silence. undici restarts `headersTimeout` with each chunk that
 * fills the socket's buffer: `AsyncWriter.write` in lib/dispatcher/client-h1.js.
 */
function* slicesOf(body: Uint8Array): Generator<Uint8Array> {
  const size = 2 ** 17
  for (let at = 0; at < body.length; at += size) yield body.subarray(at, at + size)
}

function pathOf({ path, query = {} }: SignedRequest): string {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    [value ?? ''].flat().map((one) => `${encodeURIComponent(name)}=${encodeURIComponent(one)}`),
  )
  return pairs.length > 0 ? `${path}?${pairs.join('&')}` : path
}

/**
 * Adds the MD5 digest of the request body. Buckets with object lock require it, and support for newer checksums varies.
 * Source: Amazon S3 API reference, PutObject, `Content-MD5`.
 */
export function addDigest(request: { headers: Record<string, string>; readonly body?: unknown }): void {
  if (request.body instanceof Uint8Array || typeof request.body === 'string')
    request.headers['content-md5'] = createHash('md5').update(request.body).digest('base64')
}
