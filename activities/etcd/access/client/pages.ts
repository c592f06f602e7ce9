import { Agent, get } from 'node:http'
import { connect, isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { checkServerIdentity, connect as connectSecurely } from 'node:tls'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { openBridge } from './bridge.ts'
import type { CallOptions } from './channel.ts'
import type { TlsMaterial, TlsSource } from './tls-files.ts'
import { urlParts, type MemberDialer } from './way.ts'

/** The HTTP pages served on one of a member's ports, such as `/version` and `/metrics`. */
export interface Pages {
  /** Sends a `GET` request and returns the response body. Rejects with `TimeoutError` on timeout. */
  get(url: string, options?: CallOptions): Promise<string>
  /** Returns the `Date` header of the response in Unix milliseconds, or NaN. */
  readDate(url: string, options?: CallOptions): Promise<number>
  close(): void
}

export class TimeoutError extends Error {
  override readonly name = 'TimeoutError'
}

/**
 * Creates an HTTP client that keeps its connection alive, because each SSH connection may start a process on the host.
 */
export function createPages(
  origin: string,
  way: MemberDialer,
  tls: TlsSource | undefined,
  timeouts = timeoutsOf(),
): Pages {
  const agent = new Agent({ keepAlive: true, maxFreeSockets: 1, timeout: 30_000 })
  const { secure, authority } = urlParts(origin)
  const ask = async (url: string, { timeoutMs = timeouts.read, signal }: CallOptions, again: boolean) => {
    const material = secure ? await tls?.() : undefined
    const { pathname, search } = new URL(url)
    return new Promise<{ body: string; date: string }>((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined
      // The agent calls this synchronously, and only if it has no open connection.
      Reflect.set(
        agent,
        'createConnection',
        (_: unknown, give: (error: unknown, socket?: Duplex) => void) => {
          openSocket(origin, way, material, timeoutMs).then((socket) => give(null, socket), give)
        },
      )
      const path = pathname + search
      const request = get({ agent, path, headers: { host: authority }, ...(signal && { signal }) })
      const fail = (error: Error): void => {
        // A firewall may have dropped the keep-alive connection.
        if (again && request.reusedSocket && signal?.aborted !== true) resolve(ask(url, { timeoutMs }, false))
        else reject(error)
      }
      // Use an explicit timer: Node 20 may garbage-collect an `AbortSignal.timeout` inside an `AbortSignal.any`.
      request.once('socket', () => (timer = setTimeout(() => request.destroy(late(timeoutMs)), timeoutMs)))
      request.once('close', () => clearTimeout(timer))
      request.once('error', fail).on('error', () => {})
      request.once('response', (response) => {
        const parts: Buffer[] = []
        let bytes = 0
        response.on('data', (part: Buffer) => {
          bytes += part.length
          if (bytes > mostBytes) request.destroy(new Error('the response is larger than 16 MiB'))
          else parts.push(part)
        })
        response.on('error', reject)
        response.once('end', () =>
          resolve({ body: Buffer.concat(parts).toString(), date: response.headers.date ?? '' }),
        )
      })
    })
  }
  return {
    get: async (url, options = {}) => (await ask(url, options, true)).body,
    readDate: async (url, options = {}) => Date.parse((await ask(url, options, true)).date),
    close: () => agent.destroy(),
  }
}

const mostBytes = 16 * 1024 * 1024

const late = (timeoutMs: number) => new TimeoutError(`no response within ${timeoutMs} ms`)

async function openSocket(
  origin: string,
  way: MemberDialer,
  material: TlsMaterial | undefined,
  timeoutMs: number,
): Promise<Duplex> {
  const reached = await way.connect(timeoutMs)
  if ('silence' in reached) {
    if (reached.silence === 'refused') throw new Error('the connection was refused')
    throw reached.words === undefined ? late(timeoutMs) : new Error(reached.words)
  }
  const { route, stream } = reached
  const socket = route === 'direct' ? stream : connect((await openBridge(stream)).path)
  const { address, secure } = urlParts(origin)
  if (!secure) return socket
  return connectSecurely({
    socket,
    ...material,
    ...(isIP(address) === 0 && { servername: address }),
    checkServerIdentity: (_name, certificate) => checkServerIdentity(address, certificate),
  })
}
