import { type Receiver, SocketModeReceiver } from '@slack/bolt'
import { getGlobalDispatcher } from 'undici'
import { namesProxy } from '../../dsl/util/proxy.ts'
import { openApi } from './api.ts'
import { type Log, quietLogger } from './log.ts'
import { retryWhileUnavailable } from '../core/retry.ts'

export interface SocketOptions {
  readonly appToken: string
  readonly apiUrl: string
  readonly log: Log
  readonly signal: AbortSignal
  /** Called after each connection to Slack. */
  connected(): void
  /** Called when Slack refuses connections until a setting is changed. */
  failed(error: unknown): void
}

/** Bolt's default of 5 s is too short for a busy machine, and clicks are lost on every reconnect. */
const PONG_WITHIN_MS = 20_000

/**
 * Wraps Bolt's Socket Mode receiver so that it reconnects indefinitely. Slack's client fails with an unhandled
 * rejection if it cannot fetch the URL for a new connection, so the URL is fetched here, with retries.
 */
export function receiveOverSocket(options: SocketOptions): Receiver {
  const { appToken, apiUrl, log, signal, connected, failed } = options
  const api = openApi(appToken, apiUrl, log)
  const address = async (): Promise<Response> => {
    try {
      const open = () => api((client) => client.apps.connections.open({}))
      return Response.json(await retryWhileUnavailable({ signal, log }, open))
    } catch (error) {
      if (!signal.aborted) failed(error)
      // This response makes the client wait until it is stopped.
      return Response.json({ ok: false, error: 'internal_error' })
    }
  }
  const logger = quietLogger(log)
  const bolt = new SocketModeReceiver({
    appToken,
    // Without a dispatcher, the client's WebSocket bypasses the proxy.
    ...(namesProxy(process.env) && { dispatcher: getGlobalDispatcher() }),
    logger,
    clientPingTimeout: PONG_WITHIN_MS,
    processEventErrorHandler: () => Promise.resolve(false),
    installerOptions: { clientOptions: { fetch: address, retryConfig: { retries: 0 } } },
  })
  const { client } = bolt
  client.on('connected', connected)
  return {
    init: (app) => bolt.init(app),
    start() {
      client.start().catch((error: unknown) => {
        if (!signal.aborted) failed(error)
      })
      return Promise.resolve()
    },
    stop: () => client.disconnect(),
  }
}
