import { Agent, ProxyAgent, setGlobalDispatcher } from 'undici'
import { proxyFor } from '../../../dsl/util/proxy.ts'
import { proxyUrl } from './proxy.ts'

/** Makes `fetch` honour the proxy environment variables. Node supports this only from version 24, and as an opt-in. */
export function useProxies(environment: NodeJS.ProcessEnv): void {
  const agents = new Map<string, ProxyAgent>()
  const agentOf = (proxy: string): ProxyAgent => {
    // Squid allows tunnels only to port 443 by default: https://wiki.squid-cache.org/Features/HTTPS.
    const agent = agents.get(proxy) ?? new ProxyAgent({ uri: proxyUrl(proxy).href, proxyTunnel: false })
    agents.set(proxy, agent)
    return agent
  }
  setGlobalDispatcher(
    new Agent().compose((direct) => (options, handler) => {
      const proxy = options.origin && proxyFor(new URL(options.origin), environment)
      return proxy ? agentOf(proxy).dispatch(options, handler) : direct(options, handler)
    }),
  )
}
