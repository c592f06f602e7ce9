import { isLoopback, normalAddress } from './address.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** The parts of a URL that decide about its proxy. */
export interface ProxyTarget {
  readonly protocol: string
  readonly hostname: string
  /** Empty for the usual port of the protocol. */
  readonly port: string
}

export const namesProxy = (environment: Environment): boolean =>
  setting(environment, 'https_proxy') !== '' || setting(environment, 'http_proxy') !== ''

/**
 * The URL of the proxy for a destination, or undefined to connect directly. The rules are those of Go, so that Quorate
 * goes the way of `temporal` and `kubectl`: https://pkg.go.dev/golang.org/x/net/http/httpproxy#Config. Networks in
 * NO_PROXY are those of IPv4.
 */
export function proxyFor(
  { protocol, hostname, port }: ProxyTarget,
  environment: Environment,
): string | undefined {
  const isSecure = protocol === 'https:' || protocol === 'wss:'
  const proxy = setting(environment, isSecure ? 'https_proxy' : 'http_proxy')
  const host = normalAddress(hostname)
  if (proxy === '' || isLoopback(host)) return undefined
  const exempt = setting(environment, 'no_proxy').split(/[\s,]+/)
  if (exempt.some((entry) => covers(entry, host, port || (isSecure ? '443' : '80')))) return undefined
  return proxy.includes('://') ? proxy : `http://${proxy}`
}

/** The proxy for gRPC to `HOST:PORT`. gRPC counts as secure, with or without TLS. */
export function proxyForGrpc(endpoint: string, environment: Environment): string | undefined {
  const [hostname, port = '7233'] = hostAndPort(endpoint)
  return proxyFor({ protocol: 'https:', hostname, port }, environment)
}

const setting = (environment: Environment, name: string): string =>
  (environment[name.toUpperCase()] || environment[name] || '').trim()

function covers(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true
  if (entry.includes('/')) return isInNetwork(host, entry)
  const [given, wanted = port] = hostAndPort(entry)
  const name = normalAddress(given).replace(/^\*\./, '.')
  if (name === '' || wanted !== port) return false
  return name.startsWith('.') ? host.endsWith(name) : host === name || host.endsWith(`.${name}`)
}

function hostAndPort(text: string): readonly [host: string, port?: string] {
  const [, host, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(text) ?? []
  return host === undefined || port === undefined ? [text] : [host, port]
}

function isInNetwork(host: string, network: string): boolean {
  const [first = '', bits = ''] = network.split('/')
  const size = 2 ** (32 - Number.parseInt(bits, 10))
  return Math.floor(numberOf(host) / size) === Math.floor(numberOf(first) / size)
}

/** NaN for all but an IPv4 address. */
const numberOf = (address: string): number =>
  /^\d+(\.\d+){3}$/.test(address)
    ? address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
    : NaN
