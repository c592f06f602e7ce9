import type { LookupFunction } from 'node:net'
import { Agent, type Dispatcher, Pool, ProxyAgent, setGlobalDispatcher } from 'undici'
import { proxyFor } from '../../../dsl/util/proxy.ts'
import { basicLogin, proxyUrl } from './proxy.ts'

interface DispatcherOptions {
  /** Closes the connections. Unlike the signal of a request, it also ends an attempt to connect. */
  readonly signal?: AbortSignal
  /** How long a server or proxy can be silent. 0 means no limit. */
  readonly silentMs?: number
  /** Resolves the names of servers that are reached without a proxy. */
  readonly lookup?: LookupFunction
  /** Called when a connection is ready for a request. Until then, nothing has been sent. */
  readonly onConnect?: () => void
}

/** Creates a dispatcher that reaches each server directly or through the proxy that the environment names for it. */
export function createDispatcher(
  environment: NodeJS.ProcessEnv,
  { signal, silentMs, lookup, onConnect = () => {} }: DispatcherOptions = {},
): Dispatcher {
  const connect = { ...(signal && { signal }), ...(silentMs !== undefined && { timeout: silentMs }) }
  const limits = silentMs === undefined ? {} : { headersTimeout: silentMs, bodyTimeout: silentMs }
  const pool = (origin: string | URL, options: object) => new Pool(origin, { ...options, ...limits })
  const serverPool = (origin: string | URL, options: object) => pool(origin, options).on('connect', onConnect)
  return new Agent({
    factory(origin) {
      const proxy = proxyFor(new URL(origin), environment)
      if (proxy === undefined)
        return serverPool(origin, { connect: { ...connect, ...(lookup && { lookup }) } })
      const url = proxyUrl(proxy)
      const token = basicLogin(url)
      return new ProxyAgent({
        uri: url.origin,
        ...(token && { token }),
        // Squid allows tunnels only to port 443 by default: https://wiki.squid-cache.org/Features/HTTPS.
        proxyTunnel: false,
        proxyTls: connect,
        clientFactory: pool,
        factory: serverPool,
      })
    },
  })
}

/** Makes `fetch` honour the proxy environment variables. Node supports this only from version 24, and as an opt-in. */
export const useProxies = (environment: NodeJS.ProcessEnv): void =>
  setGlobalDispatcher(createDispatcher(environment))
