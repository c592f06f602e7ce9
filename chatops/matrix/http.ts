import type { z } from 'zod'
import { orElse } from '../../dsl/util/attempt.ts'
import { Misconfigured, Unavailable } from '../core/platform.ts'
import type { MatrixSettings } from './settings.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { authorityHint, errorCodeOf, messageOf } from '../../dsl/util/text.ts'

/** The server and the bot's access token for it. */
export type MatrixLogin = Pick<MatrixSettings, 'server' | 'token'>

/** One request to the client-server API. */
export interface Request {
  readonly method?: 'GET' | 'PUT' | 'POST'
  /** Built with the `path` tag; relative to `/_matrix/client`. */
  readonly path: string
  readonly query?: Readonly<Record<string, string | number | undefined>>
  readonly body?: object
  /** The request's purpose, for errors like "did not allow the bot to post in !abc:example.org". */
  readonly doing: string
  readonly timeoutMs?: number
  readonly signal?: AbortSignal | undefined
}

/** The server refused a request. `code` is a Matrix error code, such as `M_FORBIDDEN`. */
export class MatrixRefusal extends Misconfigured {
  readonly code: string

  constructor(code: string, message: string) {
    super(message)
    this.code = code
  }
}

/** Returns undefined if the server refuses the request. If `code` is given, other refusals are still thrown. */
export const orUndefinedIfRefused = <Answer>(
  request: Promise<Answer>,
  code?: string,
): Promise<Answer | undefined> =>
  request.catch((error: unknown) => {
    if (error instanceof MatrixRefusal && (code === undefined || error.code === code)) return undefined
    throw error
  })

/** A template tag that escapes the values in a path: `path\`/v3/rooms/${room}\``. */
export const path = (parts: TemplateStringsArray, ...values: readonly string[]): string =>
  parts.map((part, at) => `${part}${encodeURIComponent(values[at] ?? '')}`).join('')

/**
 * Sends a request and returns the validated response. Throws `Unavailable` if a retry may help, `MatrixRefusal` if the
 * server refuses the request, and `Misconfigured` if the token is invalid. Errors never contain the token.
 */
export async function ask<Answer>(login: MatrixLogin, shape: z.ZodType<Answer>, request: Request) {
  const response = await send(login, request)
  const parsed = shape.safeParse(response.answer)
  if (response.status === 200 && parsed.success) return parsed.data
  throw errorOf(login, request, response)
}

const TIMEOUT_MS = 30_000

async function send({ server, token }: MatrixLogin, request: Request) {
  const { method = 'GET', path: where, query = {}, body, timeoutMs = TIMEOUT_MS, signal } = request
  const url = new URL(`${server}/_matrix/client${where}`)
  for (const [name, value] of Object.entries(query))
    if (value !== undefined) url.searchParams.set(name, String(value))
  const deadline = AbortSignal.timeout(timeoutMs)
  try {
    const response = await fetch(url, {
      method,
      headers: {
        Authorization: `Bearer ${token}`,
        'Content-Type': 'application/json',
        'User-Agent': 'quorate',
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
      // A redirect could send the token to another server.
      redirect: 'manual',
      signal: signal === undefined ? deadline : AbortSignal.any([signal, deadline]),
    })
    const text = await response.text()
    const answer: unknown = orElse(() => JSON.parse(text))
    return { status: response.status, headers: response.headers, answer }
  } catch (error) {
    signal?.throwIfAborted()
    const why = deadline.aborted ? `timeout after ${timeoutMs / 1000} s` : reasonOf(error)
    throw new Unavailable(`The Matrix server ${server} is not responding (${why}).`)
  }
}

function reasonOf(error: unknown): string {
  const cause = error instanceof Error ? (error.cause ?? error) : error
  const code = errorCodeOf(cause)
  return (code || messageOf(cause)) + authorityHint(code)
}

type Reply = Awaited<ReturnType<typeof send>>

function errorOf({ server, token }: MatrixLogin, { doing }: Request, reply: Reply): Error {
  const { status, headers, answer } = reply
  const { errcode: code, error: reason, retry_after_ms: delayMs } = recordOf(answer)
  if (status === 429) {
    const retryAfterMs = Number(delayMs ?? Number(headers.get('retry-after')) * 1000)
    return new Unavailable(`The Matrix server ${server} rate-limited the bot's request to ${doing}.`, {
      ...(retryAfterMs > 0 ? { retryAfterMs } : {}),
    })
  }
  if (status >= 500) return new Unavailable(`The Matrix server ${server} returned HTTP ${status}.`)
  // This may be a proxy whose backend is down.
  if (typeof code !== 'string')
    return new Unavailable(
      `${server} returned HTTP ${status}, but not a valid Matrix response. If this persists, set QUORATE_MATRIX_SERVER to the URL listed in https://DOMAIN/.well-known/matrix/client.`,
    )
  if (code === 'M_UNKNOWN_TOKEN' || code === 'M_MISSING_TOKEN')
    return new Misconfigured(
      `The Matrix server ${server} rejected the bot's access token. Log in to the bot's account again and set QUORATE_MATRIX_TOKEN to the new token. With Matrix Authentication Service, client tokens expire within minutes, so use \`mas-cli manage issue-compatibility-token\`.`,
    )
  const why = (typeof reason === 'string' ? reason : code).replaceAll(token, '(token)').replace(/\.$/, '')
  const advice = code === 'M_FORBIDDEN' ? ' Invite the bot to the room and allow it to post there.' : ''
  return new MatrixRefusal(
    code,
    `The Matrix server ${server} did not allow the bot to ${doing}: ${why} (${code}).${advice}`,
  )
}
