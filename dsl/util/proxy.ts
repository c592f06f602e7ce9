import { isLoopback, normalAddress } from './address.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** The parts of a URL that determine its proxy. */
export interface ProxyTarget {
  readonly protocol: string
  readonly hostname: string
  /** Empty for the protocol's default port. */
  readonly port: string
}

export const namesProxy = (environment: Environment): boolean =>
  setting(environment, 'https_proxy') !== '' || setting(environment, 'http_proxy') !== ''

/**
 * Returns the proxy URL for a destination, or undefined to connect directly. Follows Go's rules, so that Quorate takes
 * the same route as `temporal` and `kubectl`: https://pkg.go.dev/golang.org/x/net/http/httpproxy#Config. CIDR ranges
 * in NO_PROXY are only supported for IPv4.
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

/** Returns the proxy for a gRPC connection to `HOST:PORT`. gRPC is treated as HTTPS, with or without TLS. */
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

/** Converts an IPv4 address to a number. Returns NaN for anything else. */
const numberOf = (address: string): number =>
  /^\d+(\.\d+){3}$/.test(address)
    ? address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
    : NaN
