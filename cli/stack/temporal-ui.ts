import { once } from 'node:events'
import { get, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { send } from '../../audit/site/response.ts'
import { errorResponse } from '../../audit/site/site.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { startTemporal, type TemporalOptions, type TemporalServer } from '../../lab/temporal.ts'
import type { openTemporalApi } from './temporal-api.ts'

/**
 * The Temporal UI of a dev server that runs without one. The dev server's own UI has no login and can only listen on a
 * TCP port, which every user of the machine can reach. So this process answers the UI's requests for data, and gets the
 * UI's files from a second dev server, which has no data and starts with the first request.
 */
export function createTemporalUi(address: string, empty: TemporalOptions) {
  let api: Promise<ReturnType<typeof openTemporalApi>> | undefined
  let files: Promise<TemporalServer | undefined> = Promise.resolve(undefined)
  /** If the server has exited, another user may listen on its port. */
  const filesServer = (): Promise<TemporalServer> => {
    const running = files.then(async (server) => {
      if (server?.pid() !== undefined) return server
      await server?.stop()
      return startTemporal(empty)
    })
    files = running.catch(() => undefined)
    return running
  }
  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '/', 'http://ui')
    // Source: `SetAPIRoutes` in server/route/api.go of Temporal's ui-server 2.54.
    if (!url.pathname.startsWith('/api/') || url.pathname === '/api/v1/settings')
      return forward(url, await filesServer(), response)
    const body = await bodyOf(request)
    if (body === undefined) return send(response, errorResponse(413, 'The request exceeds the 8 MiB limit.'))
    api ??= import('./temporal-api.ts').then((module) => module.openTemporalApi(address))
    const left = new AbortController()
    response.once('close', () => left.abort())
    const { method = '' } = request
    const { status, json } = await (await api).answer({ method, url, body, signal: left.signal })
    return send(response, { status, type: 'application/json', body: JSON.stringify(json) })
  }
  const listener: RequestListener = (request, response) =>
    void answer(request, response).catch((error: unknown) =>
      response.headersSent ? void response.destroy() : send(response, errorResponse(502, messageOf(error))),
    )
  return {
    listener,
    async stop(): Promise<void> {
      await api?.then(({ close }) => close()).catch(() => undefined)
      await (await files)?.stop()
    },
  }
}

/** The UI sends a whole page of Markdown in the URL of `/render`. Source of the limit: Go's `DefaultMaxHeaderBytes`. */
export const uiLimits = { maxHeaderSize: 2 ** 20 }

/** Passes on none of the browser's headers, which include the login cookie. */
async function forward({ pathname, search }: URL, { uiUrl }: TemporalServer, response: ServerResponse) {
  const [file]: IncomingMessage[] = await once(get(uiUrl, { path: pathname + search }), 'response')
  if (file) await pipeline(file, response.writeHead(file.statusCode ?? 502, file.headers))
}

/** Temporal accepts messages of up to 4 MiB, and JSON makes them larger. */
const mostBodyBytes = 8 * 2 ** 20

async function bodyOf(request: IncomingMessage): Promise<string | undefined> {
  let body = ''
  for await (const chunk of request.setEncoding('utf8'))
    if ((body += String(chunk)).length > mostBodyBytes) return undefined
  return body
}
