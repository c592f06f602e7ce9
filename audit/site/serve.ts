import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Archive } from '../record/archive.ts'
import { createSite, type SiteOptions } from './site.ts'

export interface Served {
  /** The address for browsers. */
  readonly url: string
  /** Also ends requests under way. */
  readonly close: () => Promise<void>
}

/**
 * Serves the site, by default only to this machine. Port 0 means any free port. Throws the errors of `listen`, such as
 * `EADDRINUSE`.
 */
export const serveSite = ({
  store,
  port,
  host,
  ...options
}: SiteOptions & {
  readonly store: Archive
  readonly port: number
  readonly host?: string
}): Promise<Served> => serveListener(createSite(store, options), port, host)

export async function serveListener(
  listener: RequestListener,
  port: number,
  host = '127.0.0.1',
): Promise<Served> {
  const server = createServer({ requestTimeout: 30_000, keepAliveTimeout: 5000 }, listener)
  server.listen(port, host)
  await once(server, 'listening')
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- it listens on a port
  const { address, family, port: taken } = server.address() as AddressInfo
  return {
    url: `http://${family === 'IPv6' ? `[${address}]` : address}:${taken}/`,
    async close() {
      const closed = once(server, 'close')
      server.close()
      server.closeAllConnections()
      await closed
    },
  }
}
