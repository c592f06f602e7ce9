// A host may see different DNS records than the worker does, and no SRV lookup tool is installed on every host. So
// `node:dns` queries the host's name servers over a TCP connection opened from the host. All name servers must support
// TCP (RFC 7766).
import { createSocket, type Socket } from 'node:dgram'
import { NODATA, NOTFOUND, Resolver, TIMEOUT } from 'node:dns/promises'
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { messageOf, errorCodeOf } from '../../../dsl/util/text.ts'
import type { RemoteHost } from '../ssh/remote-host.ts'
import { connectFrom } from '../ssh/streams.ts'
import type { Port } from './ports.ts'

export interface SrvRecord {
  /** The server name in lowercase, without a trailing dot. */
  readonly target: string
  readonly port: number
}

export type SrvAnswer =
  | { readonly kind: 'records'; readonly records: readonly SrvRecord[] }
  /** The name does not exist or has no SRV records. */
  | { readonly kind: 'none' }
  /** The lookup failed, so the name may or may not have records. */
  | { readonly kind: 'failed'; readonly why: string }

/** Returns a host's name servers. If resolv.conf lists none, the host uses localhost. Source: resolv.conf(5). */
export async function readNameServers(host: RemoteHost): Promise<readonly Port[]> {
  const { stdout } = await host.exec({ reads: true, argv: ['cat', '/etc/resolv.conf'] })
  const named = stdout.split('\n').flatMap((line) => /^\s*nameserver\s+(\S+)/.exec(line)?.[1] ?? [])
  return (named.length > 0 ? named : ['127.0.0.1']).map((address) => ({ address, port: 53 }))
}

/** Queries each name server in turn from a host, and returns the first response. */
export async function lookUpSrv(
  host: RemoteHost,
  servers: readonly Port[],
  name: string,
): Promise<SrvAnswer> {
  const silences: string[] = []
  for (const server of servers) {
    const reached = await connectFrom(host, server, timeoutMs)
    const answer = 'stream' in reached ? await resolveOver(reached.stream, name) : reached.why
    if (typeof answer !== 'string') return answer
    silences.push(`${server.address}: ${answer.replace(/\.$/, '')}`)
  }
  return { kind: 'failed', why: `no name server responded over TCP (${silences.join('; ')})` }
}

const timeoutMs = 5000

/**
 * Queries a name server over a stream, then closes the stream. Returns the reason as a string if there is no response.
 */
async function resolveOver(stream: Duplex, name: string): Promise<SrvAnswer | string> {
  const socket = createSocket('udp4').on('error', () => {})
  try {
    await once(socket.bind(0, '127.0.0.1'), 'listening')
    forwardOneQuery(socket, stream)
    const resolver = new Resolver({ timeout: timeoutMs, tries: 1 })
    resolver.setServers([`127.0.0.1:${socket.address().port}`])
    const found = await resolver.resolveSrv(name)
    const records = found.map(({ name: target, port }) => ({ target: target.toLowerCase(), port }))
    return records.length === 0 ? { kind: 'none' } : { kind: 'records', records }
  } catch (error) {
    const code = errorCodeOf(error)
    if (code === NOTFOUND || code === NODATA) return { kind: 'none' }
    return code === TIMEOUT ? 'timed out' : { kind: 'failed', why: messageOf(error) }
  } finally {
    // An SSH channel closes only after its output has been read.
    stream.removeAllListeners('data').resume().destroy()
    socket.close()
  }
}

/**
 * Forwards the first datagram to a stream and relays the response, because `node:dns` only sends datagrams. Over TCP,
 * each message has a two-byte length prefix. Source: RFC 1035, section 4.2.2.
 */
function forwardOneQuery(socket: Socket, stream: Duplex): void {
  stream.on('error', () => {})
  socket.once('message', (query, sender) => {
    const length = Buffer.alloc(2)
    length.writeUInt16BE(query.length)
    stream.write(Buffer.concat([length, query]))
    let received = Buffer.alloc(0)
    stream.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk])
      if (received.length < 2 || received.length < 2 + received.readUInt16BE()) return
      stream.removeAllListeners('data')
      socket.send(received.subarray(2), sender.port, sender.address)
    })
  })
}
