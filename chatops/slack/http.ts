import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { HTTPReceiver, type Receiver } from '@slack/bolt'
import { errorCodeOf } from '../../dsl/util/text.ts'
import { Misconfigured } from '../core/platform.ts'
import { type Log, quietLogger } from './log.ts'
import type { HttpWay } from './settings.ts'

/** The path for all requests of Slack: events, commands and clicks. */
const path = '/slack/events'

/**
 * Bolt's receiver for HTTP. Bolt refuses requests with an invalid signature and requests older than five minutes. This
 * also refuses requests from the future, because they could be held back and replayed later.
 */
export function receiveOverHttp({ signingSecret, host, port }: HttpWay, log: Log): Receiver {
  const bolt = new HTTPReceiver({
    signingSecret,
    endpoints: path,
    logger: quietLogger(log),
    processEventErrorHandler: ({ response }) => {
      if (!response.headersSent) answer(response, 500)
      return Promise.resolve(true)
    },
  })
  const server = createServer((request, response) => {
    if (isFromTheFuture(request)) {
      log(
        'Slack: refused a request that is dated more than a minute in the future. Check the clock of this machine.',
      )
      answer(response, 401)
    } else if (request.method === 'POST' && request.url === path) bolt.requestListener(request, response)
    else answer(response, 404)
  })
  return {
    init: (app) => bolt.init(app),
    async start() {
      server.listen(port, host)
      await once(server, 'listening').catch((error: unknown) => {
        throw new Misconfigured(
          `Cannot listen on ${host}:${port} (${errorCodeOf(error)}): set QUORATE_SLACK_LISTEN to another address or port.`,
        )
      })
    },
    async stop() {
      if (!server.listening) return
      const closed = once(server, 'close')
      server.close()
      server.closeIdleConnections()
      await closed
    },
  }
}

const MOST_SECONDS_AHEAD = 60

const isFromTheFuture = ({ headers }: IncomingMessage): boolean =>
  Number(headers['x-slack-request-timestamp']) > Date.now() / 1000 + MOST_SECONDS_AHEAD

const answer = (response: ServerResponse, status: number): void => void response.writeHead(status).end()
