import { once } from 'node:events'
import { createServer } from 'node:http'
import { bracketed } from '../../dsl/util/address.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { ConfigurationError, type WorkerAddress } from '../settings/configuration.ts'

export interface ListenerAnswer {
  readonly status: number
  readonly text: string
  readonly type?: string
}

/** Serves GET and HEAD requests for these paths. Throws `ConfigurationError` if it cannot bind to the address. */
export async function servePaths(
  { host, port }: WorkerAddress,
  pages: ReadonlyMap<string, () => Promise<ListenerAnswer>>,
) {
  const answer = async (method = '', url = ''): Promise<ListenerAnswer> => {
    const page = pages.get(url.replace(/\?.*/s, ''))
    if (page === undefined)
      return { status: 404, text: `Not found. Available paths: ${[...pages.keys()].join(', ')}.\n` }
    if (method !== 'GET' && method !== 'HEAD') return { status: 405, text: 'Use GET.\n' }
    return page().catch(() => ({ status: 500, text: 'The worker could not handle this request.\n' }))
  }
  const server = createServer({ requestTimeout: 10_000 }, (request, response) => {
    void answer(request.method, request.url).then(({ status, text, type = 'text/plain; charset=utf-8' }) =>
      response
        .writeHead(status, { 'content-type': type, 'cache-control': 'no-store', allow: 'GET, HEAD' })
        .end(text),
    )
  })
  server.maxConnections = 256
  try {
    await once(server.listen(port, host), 'listening')
  } catch (error) {
    throw new ConfigurationError(
      `The worker cannot listen on ${bracketed(host)}:${port} (${messageOf(error)}): set QUORATE_LISTEN to an address of this machine and a free port.`,
    )
  }
  const bound = server.address()
  return {
    url: `http://${bracketed(host)}:${typeof bound === 'object' && bound ? bound.port : port}`,
    async close() {
      server.close()
      server.closeAllConnections()
      await once(server, 'close')
    },
  }
}
