import { createHmac, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ServerSocket } from './slack-socket.ts'

/** A request from Slack to an app, using Socket Mode's type names. */
export interface SlackRequest {
  readonly type: 'events_api' | 'slash_commands' | 'interactive'
  readonly payload: object
}

export interface Delivery {
  /**
   * Sends a request to the app, trying events up to four times. Returns the response, or undefined if there was none.
   */
  tell(slackRequest: SlackRequest): Promise<Answer | undefined>
  opened(socket: ServerSocket): void
  closed(socket: ServerSocket): void
  heard(text: string): void
}

export interface Answer {
  readonly body: unknown
}

/** An app that receives signed requests over HTTP. */
export interface HttpApp {
  readonly url: string
  readonly secret: string
}

/** The response timeout. See https://docs.slack.dev/apis/events-api. */
const PATIENCE_MS = 3_000

/** The delays before retries. The real Slack retries immediately, after one minute and after five minutes. */
const PAUSES_MS = [0, 100, 500]

export function openDelivery(http: HttpApp | undefined): Delivery {
  const sockets: ServerSocket[] = []
  const answers = new Map<string, (answer: Answer) => void>()

  const overSocket = async (slackRequest: SlackRequest, again: number): Promise<Answer | undefined> => {
    // Slack picks one of the open connections. If there is none, this mock drops the request, unlike the real Slack.
    const socket = sockets.at(-1)
    if (socket === undefined) return undefined
    const id = randomUUID()
    const answered = new Promise<Answer>((resolve) => void answers.set(id, resolve))
    const retry = again === 0 ? {} : { retry_attempt: again, retry_reason: 'timeout' }
    const takesAnswer = slackRequest.type !== 'events_api'
    socket.send(
      JSON.stringify({ envelope_id: id, ...slackRequest, accepts_response_payload: takesAnswer, ...retry }),
    )
    const answer = await Promise.race([answered, sleep(PATIENCE_MS, undefined, { ref: false })])
    answers.delete(id)
    return answer
  }

  const overHttp = async (slackRequest: SlackRequest, again: number): Promise<Answer | undefined> => {
    if (http === undefined) return undefined
    const retry = { 'x-slack-retry-num': String(again), 'x-slack-retry-reason': 'http_error' }
    const request = signed(slackRequest, http.secret, again === 0 ? {} : { headers: retry })
    const signal = AbortSignal.timeout(PATIENCE_MS)
    const response = await fetch(http.url, { ...request, signal }).catch(() => undefined)
    if (response?.status !== 200) return undefined
    const body = await response.text()
    return {
      body:
        body === '' ? {} : response.headers.get('content-type') === null ? { text: body } : JSON.parse(body),
    }
  }

  return {
    async tell(slackRequest) {
      for (let again = 0; ; again++) {
        const answer = await (http === undefined ? overSocket : overHttp)(slackRequest, again)
        const pauseMs = slackRequest.type === 'events_api' ? PAUSES_MS[again] : undefined
        if (answer !== undefined || pauseMs === undefined) return answer
        await sleep(pauseMs, undefined, { ref: false })
      }
    },
    opened: (socket) => void sockets.push(socket),
    closed(socket) {
      const at = sockets.indexOf(socket)
      if (at >= 0) sockets.splice(at, 1)
    },
    heard(text) {
      const { envelope_id: id, payload } = JSON.parse(text) as { envelope_id: string; payload?: unknown }
      answers.get(id)?.({ body: payload ?? {} })
    },
  }
}

export interface SigningOptions {
  readonly atSeconds?: number
  readonly headers?: Readonly<Record<string, string>>
}

/** Returns a signed request, see https://docs.slack.dev/authentication/verifying-requests-from-slack. */
export function signed(
  slackRequest: SlackRequest,
  secret: string,
  { atSeconds, headers = {} }: SigningOptions = {},
): RequestInit {
  const json = JSON.stringify(slackRequest.payload)
  const body = {
    events_api: () => json,
    slash_commands: () => new URLSearchParams(Object.entries(slackRequest.payload)).toString(),
    interactive: () => new URLSearchParams({ payload: json }).toString(),
  }[slackRequest.type]()
  const timestamp = String(atSeconds ?? Math.floor(Date.now() / 1000))
  const signature = createHmac('sha256', secret).update(`v0:${timestamp}:${body}`).digest('hex')
  return {
    method: 'POST',
    body,
    headers: {
      'content-type':
        slackRequest.type === 'events_api' ? 'application/json' : 'application/x-www-form-urlencoded',
      'x-slack-request-timestamp': timestamp,
      'x-slack-signature': `v0=${signature}`,
      ...headers,
    },
  }
}
