import type { z } from 'zod'
import { Misconfigured, Unavailable } from '../core/platform.ts'
import type { MatrixSettings } from './settings.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { authorityHint, errorCodeOf, messageOf } from '../../dsl/util/text.ts'

/** The server, and the token of the bot's account there. */
export type MatrixLogin = Pick<MatrixSettings, 'server' | 'token'>

/** One request to the client-server API. */
export interface Request {
  readonly method?: 'GET' | 'PUT' | 'POST'
  /** Made with `path`; relative to `/_matrix/client`. */
  readonly path: string
  readonly query?: Readonly<Record<string, string | number | undefined>>
  readonly body?: object
  /** The purpose, for errors like "does not let the bot write in !abc:example.org". */
  readonly doing: string
  readonly timeoutMs?: number
  readonly signal?: AbortSignal | undefined
}

/**
 * Sends a request and returns the validated answer. Throws `Unavailable` when a retry may help, `MatrixRefusal` when the
 * server refuses the request, and `Misconfigured` when the token is invalid. No error contains the token.
 */
export type Ask = <Answer>(shape: z.ZodType<Answer>, request: Request) => Promise<Answer>

/** The server refused a request. `code` is an error code of Matrix, such as `M_FORBIDDEN`. */
export class MatrixRefusal extends Misconfigured {
  readonly code: string

  constructor(code: string, message: string) {
    super(message)
    this.code = code
  }
}

/** Returns undefined when the server refuses the request: for any reason, or only with this error code. */
export async function unlessRefused<Answer>(
  request: Promise<Answer>,
  code?: string,
): Promise<Answer | undefined> {
  try {
    return await request
  } catch (error) {
    if (error instanceof MatrixRefusal && (code === undefined || error.code === code)) return undefined
    throw error
  }
}

/** A template tag for paths, `path\`/v3/rooms/${room}\``. It escapes the values. */
export const path = (parts: TemplateStringsArray, ...values: readonly string[]): string =>
  parts.map((part, at) => `${part}${encodeURIComponent(values[at] ?? '')}`).join('')

export function createAsk(login: MatrixLogin): Ask {
  return async (shape, request) => {
    const { status, headers, text } = await send(login, request)
    const answer = json(text)
    if (status === 200 && answer !== undefined) {
      const parsed = shape.safeParse(answer)
      if (parsed.success) return parsed.data
    }
    throw errorOf(login, request, { status, headers, answer })
  }
}

const TIMEOUT_MS = 30_000

async function send({ server, token }: MatrixLogin, request: Request) {
  const { method = 'GET', path: where, query = {}, body, timeoutMs = TIMEOUT_MS, signal } = request
  const url = new URL(`${server}/_matrix/client${where}`)
  for (const [name, value] of Object.entries(query))
    if (value !== undefined) url.searchParams.set(name, String(value))
  const deadline = AbortSignal.timeout(timeoutMs)
  try {
    const answer = await fetch(url, {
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
    return { status: answer.status, headers: answer.headers, text: await answer.text() }
  } catch (error) {
    signal?.throwIfAborted()
    const why = deadline.aborted ? `timeout after ${timeoutMs / 1000} s` : reasonOf(error)
    throw new Unavailable(`The Matrix server ${server} does not answer (${why}).`)
  }
}

function reasonOf(error: unknown): string {
  const cause = error instanceof Error ? (error.cause ?? error) : error
  const code = errorCodeOf(cause)
  return (code || messageOf(cause)) + authorityHint(code)
}

function json(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

interface Answer {
  readonly status: number
  readonly headers: Headers
  readonly answer: unknown
}

function errorOf(
  { server, token }: MatrixLogin,
  { doing }: Request,
  { status, headers, answer }: Answer,
): Error {
  const { errcode: code, error: reason, retry_after_ms: delayMs } = recordOf(answer)
  if (status === 429) {
    const retryAfterMs = Number(delayMs ?? Number(headers.get('retry-after')) * 1000)
    return new Unavailable(`The Matrix server ${server} limits the rate at which the bot may ${doing}.`, {
      ...(retryAfterMs > 0 ? { retryAfterMs } : {}),
    })
  }
  if (status >= 500)
    return new Unavailable(`The Matrix server ${server} has a problem: it answers ${status}.`)
  // It may be a proxy whose server is down.
  if (typeof code !== 'string')
    return new Unavailable(
      `${server} answers ${status}, but not like a Matrix server. If this continues, set QUORATE_MATRIX_SERVER to the address in https://DOMAIN/.well-known/matrix/client.`,
    )
  if (code === 'M_UNKNOWN_TOKEN' || code === 'M_MISSING_TOKEN')
    return new Misconfigured(
      `The Matrix server ${server} does not accept the bot's access token: log in to its account again, and set QUORATE_MATRIX_TOKEN to the new token. Under Matrix Authentication Service a client's token lasts only minutes: use \`mas-cli manage issue-compatibility-token\`.`,
    )
  const why = (typeof reason === 'string' ? reason : code).replaceAll(token, '(token)').replace(/\.$/, '')
  const advice = code === 'M_FORBIDDEN' ? ' Invite it to the room and allow it to write there.' : ''
  return new MatrixRefusal(
    code,
    `The Matrix server ${server} does not let the bot ${doing}: ${why} (${code}).${advice}`,
  )
}
