import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { HTTPReceiver, type Receiver } from '@slack/bolt'
import { errorCodeOf } from '../../dsl/util/text.ts'
import { Misconfigured } from '../core/platform.ts'
import { type Log, quietLogger } from './log.ts'
import type { SlackHttpTransport } from './settings.ts'

/** The path for all requests from Slack: events, commands and clicks. */
const path = '/slack/events'

/**
 * Wraps Bolt's HTTP receiver. Bolt rejects requests that have an invalid signature or are more than five minutes old.
 * This wrapper also rejects future-dated requests, which could be captured and replayed later.
 */
export function receiveOverHttp({ signingSecret, host, port }: SlackHttpTransport, log: Log): Receiver {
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
        'Slack: rejected a request dated more than a minute in the future. Check the clock on this machine.',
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
      const closed = once(server.close(), 'close')
      server.closeIdleConnections()
      await closed
    },
  }
}

const MOST_SECONDS_AHEAD = 60

const isFromTheFuture = ({ headers }: IncomingMessage): boolean =>
  Number(headers['x-slack-request-timestamp']) > Date.now() / 1000 + MOST_SECONDS_AHEAD

const answer = (response: ServerResponse, status: number): void => void response.writeHead(status).end()
