import { once } from 'node:events'
import { createServer, type RequestListener, type ServerOptions } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Archive } from '../record/archive.ts'
import { createSite, type SiteOptions } from './site.ts'

export type Served = Awaited<ReturnType<typeof serveListener>>

interface ServeOptions extends SiteOptions {
  readonly store: Archive
  readonly port: number
  readonly host?: string
}

/**
 * Serves the site, by default on localhost only. Port 0 picks any free port. Throws `listen` errors such as
 * `EADDRINUSE`.
 */
export const serveSite = ({ store, port, host, ...options }: ServeOptions): Promise<Served> =>
  serveListener(createSite(store, options), port, host)

export async function serveListener(
  listener: RequestListener,
  port: number,
  host = '127.0.0.1',
  limits: Pick<ServerOptions, 'maxHeaderSize'> = {},
) {
  const server = createServer({ requestTimeout: 30_000, keepAliveTimeout: 5000, ...limits }, listener)
  await once(server.listen(port, host), 'listening')
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- it listens on a port
  const { address, family, port: taken } = server.address() as AddressInfo
  return {
    /** The URL to open in a browser. */
    url: `http://${family === 'IPv6' ? `[${address}]` : address}:${taken}/`,
    /** Also aborts in-flight requests. */
    async close() {
      const closed = once(server.close(), 'close')
      server.closeAllConnections()
      await closed
    },
  }
}
