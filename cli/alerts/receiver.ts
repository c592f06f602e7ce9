import { createHash, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { alertNames, type Alert, type AlertTarget } from '../../dsl/alerts/alert.ts'
import type { AlertRules } from '../../dsl/alerts/rules.ts'
import { bracketed } from '../../dsl/util/address.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { readWebhook } from './webhook.ts'

export interface ReceiverOptions {
  readonly host: string
  readonly port: number
  readonly token: string
  readonly rules: () => Promise<AlertRules>
  /** Resolves when the alerts are stored. */
  readonly send: (target: AlertTarget, alerts: readonly Alert[]) => Promise<void>
  readonly log: (line: string) => void
}

export type Receiver = Awaited<ReturnType<typeof startReceiver>>

interface Answer {
  readonly status: number
  readonly body: object
  readonly headers?: Readonly<Record<string, string>>
}

const longestBody = 4 * 2 ** 20
const rate = { burst: 100, perSecond: 10 }

/** Listens for webhooks. Rejects with the system error if it cannot bind to the address. */
export async function startReceiver(options: ReceiverOptions) {
  const { host, port, token, log } = options
  const [hasRoom, mayComplain] = [bucket(rate.burst, rate.perSecond), bucket(5, 1 / 60)]
  const refuse = (status: number, error: string, headers = {}): Answer => {
    if (mayComplain()) log(`Rejected a request with status ${status}: ${error}`)
    return { status, body: { error }, headers }
  }
  const answer = async (request: IncomingMessage): Promise<Answer> => {
    const path = (request.url ?? '').replace(/\?.*/s, '')
    if (path === '/healthz') return { status: 200, body: { ok: true } }
    if (path !== '/alerts') return refuse(404, 'Send alerts to /alerts.')
    if (request.method !== 'POST') return refuse(405, 'Use POST.', { allow: 'POST' })
    const [, given = ''] = /^Bearer +(.*)$/i.exec(request.headers.authorization ?? '') ?? []
    if (!timingSafeEqual(digestOf(given), digestOf(token)))
      return refuse(401, 'The bearer token is missing or invalid.', { 'www-authenticate': 'Bearer' })
    // Alertmanager retries only 5xx, not 429: `Retrier.Check` in its notify/util.go.
    if (!hasRoom())
      return refuse(503, `Rate limit of ${rate.perSecond} webhooks per second exceeded.`, {
        'retry-after': '1',
      })
    const body = await bodyOf(request)
    if (body === undefined) return refuse(413, 'The request body exceeds 4 MiB. Set max_alerts.')
    const delivered = await deliver(body, options)
    return typeof delivered === 'string' ? refuse(400, delivered) : { status: 200, body: delivered }
  }
  const server = createServer(
    { requestTimeout: 10_000, connectionsCheckingInterval: 2000 },
    (request, response) => {
      void answer(request)
        .catch((error: unknown) => refuse(503, messageOf(error)))
        .then(({ status, body, headers }) =>
          response
            .writeHead(status, { 'content-type': 'application/json', ...headers })
            .end(`${JSON.stringify(body)}\n`),
        )
    },
  )
  server.maxConnections = 256
  await once(server.listen(port, host), 'listening')
  const bound = server.address()
  return {
    url: `http://${bracketed(host)}:${typeof bound === 'object' && bound ? bound.port : port}/alerts`,
    /** Finishes in-flight requests, then stops listening. */
    async close() {
      const closing = setInterval(() => server.closeIdleConnections(), 100)
      await once(server.close(), 'close')
      clearInterval(closing)
    },
  }
}

async function deliver(body: string, { rules, send, log }: ReceiverOptions): Promise<object | string> {
  const delivery = readWebhook(body, await rules(), Date.now())
  if (typeof delivery === 'string') return delivery
  const { accepted, ignored } = delivery
  await Promise.all(accepted.map(({ target, alerts }) => send(target, alerts)))
  for (const { target, alerts } of accepted) {
    const resolved = alerts.filter(({ endedMs }) => endedMs !== undefined).length
    log(`${target.cluster}: ${alertNames(alerts)} (${alerts.length - resolved} firing, ${resolved} resolved)`)
  }
  for (const line of [...new Set(ignored.map(({ alert, why }) => `Ignored ${alert}: ${why}`))].slice(0, 10))
    log(line)
  return {
    accepted: accepted.flatMap(({ target: { cluster }, alerts }) =>
      alerts.map(({ name }) => ({ alert: name, cluster })),
    ),
    ignored,
  }
}

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest()

/**
 * Reads a request body. Returns undefined if it is too large, but still drains it so that the sender gets a response.
 */
async function bodyOf(request: AsyncIterable<Buffer>): Promise<string | undefined> {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of request) if ((length += chunk.length) <= longestBody) chunks.push(chunk)
  return length > longestBody ? undefined : Buffer.concat(chunks).toString('utf8')
}

/** Creates a token bucket: the returned function allows `burst` calls at once, then `perSecond` calls per second. */
function bucket(burst: number, perSecond: number): () => boolean {
  let [left, atMs] = [burst, performance.now()]
  return () => {
    const nowMs = performance.now()
    ;[left, atMs] = [Math.min(burst, left + ((nowMs - atMs) * perSecond) / 1000), nowMs]
    return left >= 1 && (left -= 1) >= 0
  }
}
