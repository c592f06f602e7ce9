import { once } from 'node:events'
import { type ClientRequest, request as plain, type RequestOptions } from 'node:http'
import { request as secure } from 'node:https'
import { isIP, type Socket } from 'node:net'
import { connect } from 'node:tls'
import { urlToHttpOptions } from 'node:url'
import { withoutBrackets } from '../../../dsl/util/address.ts'
import { InputError } from '../failure.ts'

/** Parses a proxy URL. The error message omits the URL because it may contain a password. */
export function proxyUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url !== undefined && /^https?:$/.test(url.protocol)) return url
  throw new InputError('HTTPS_PROXY and HTTP_PROXY must be URLs such as http://proxy.example.org:3128.')
}

type Options = Pick<RequestOptions, 'method' | 'signal'> & {
  readonly headers: Record<string, string | number>
}

/**
 * Opens a request through a proxy. HTTP requests use the absolute URL as the path, and HTTPS requests use a CONNECT
 * tunnel. See RFC 9112, sections 3.2.2 and 3.2.3.
 */
export async function requestThrough(proxy: URL, url: URL, options: Options): Promise<ClientRequest> {
  if (url.protocol === 'http:') {
    const { auth } = urlToHttpOptions(url)
    const headers = { host: url.host, ...options.headers }
    return toProxy(proxy, { ...options, auth, headers, path: `${url.origin}${url.pathname}${url.search}` })
  }
  const path = `${url.hostname}:${url.port || 443}`
  const asked = toProxy(proxy, { method: 'CONNECT', path, headers: { host: path }, signal: options.signal })
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the arguments of the event
  const [{ statusCode }, socket] = (await once(asked.end(), 'connect')) as [{ statusCode: number }, Socket]
  if (statusCode !== 200) {
    socket.destroy()
    throw new Error(`the proxy returned status ${statusCode}`)
  }
  const host = withoutBrackets(url.hostname)
  const createConnection = () => connect({ socket, host, ...(isIP(host) === 0 && { servername: host }) })
  return secure(url, { ...options, defaultPort: 443, createConnection })
}

function toProxy(proxy: URL, options: Omit<RequestOptions, 'headers'> & Options): ClientRequest {
  const { auth, hostname, port } = urlToHttpOptions(proxy)
  const login = auth ? { 'proxy-authorization': `Basic ${Buffer.from(auth).toString('base64')}` } : {}
  const all = { ...options, hostname, port, headers: { ...options.headers, ...login }, agent: false }
  if (proxy.protocol === 'http:') return plain(all)
  // By default, Node takes the TLS server name from the `host` header, which names the destination, not the proxy.
  return secure({ ...all, servername: hostname && isIP(hostname) === 0 ? hostname : '' })
}
