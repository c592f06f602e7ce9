// A host may see different DNS records than the worker does, and no SRV lookup tool is installed on every host. So the
// worker queries the host's name servers over a TCP connection opened from the host. All name servers must support TCP
// (RFC 7766).
import { on } from 'node:events'
import type { Duplex } from 'node:stream'
import { type Packet, RECURSION_DESIRED, streamDecode, streamEncode } from 'dns-packet'
import { messageOf } from '../../../dsl/util/text.ts'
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
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    stream.on('error', () => {})
    stream.write(
      streamEncode({ type: 'query', flags: RECURSION_DESIRED, questions: [{ type: 'SRV', name }] }),
    )
    let received = Buffer.alloc(0)
    for await (const [chunk] of on(stream, 'data', { signal, close: ['end', 'close'] })) {
      received = Buffer.concat([received, chunk])
      const response = streamDecode(received)
      if (response) return answerIn(response)
    }
    return 'closed the connection'
  } catch (error) {
    return signal.aborted ? 'timed out' : messageOf(error)
  } finally {
    // An SSH channel closes only after its output has been read.
    stream.resume().destroy()
  }
}

/** Only NXDOMAIN, or NOERROR without records, says that there are none. Source: RFC 2308, section 2. */
function answerIn({ type, rcode, answers = [] }: Packet & { readonly rcode?: string }): SrvAnswer {
  if (type !== 'response') return { kind: 'failed', why: 'the name server sent no valid response' }
  if (rcode !== 'NOERROR' && rcode !== 'NXDOMAIN')
    return { kind: 'failed', why: `the name server returned ${rcode}` }
  const records = answers
    .filter((answer) => answer.type === 'SRV')
    .map(({ data }) => ({ target: data.target.toLowerCase().replace(/\.$/, ''), port: data.port }))
  return records.length === 0 ? { kind: 'none' } : { kind: 'records', records }
}
