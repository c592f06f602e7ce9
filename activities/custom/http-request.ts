import { z } from 'zod'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../common/failure.ts'
import type { HttpAnswer } from '../common/http/client.ts'
import { readReturned, returnsInput } from '../common/redact/returned.ts'
import { withRedaction } from '../common/redact/leaving.ts'
import { redactedEnd, secrets } from '../common/redact/secrets.ts'
import { addressAllowed, headerSecretsReadable, otherSideAgrees, returnsValid } from './preconditions.ts'
import { parseResult } from './command.ts'
import { readSecrets } from './command-input.ts'

const header = z.string().regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/)

const queryValue = z.union([z.string(), z.number(), z.boolean()])
const querySchema = z.record(z.string().min(1), z.union([queryValue, z.array(queryValue)]))
type Query = z.output<typeof querySchema>

const longestQuery = 16 * 1024

const shared = {
  url: z.string().describe('The URL, starting with http:// or https://'),
  query: querySchema
    .refine((query) => encodeQuery(query).length <= longestQuery, 'must not exceed 16 KiB when encoded')
    .optional()
    .describe(
      'Query parameters by name. They are encoded and appended to any parameters already in the URL. A list value repeats the parameter. Limited to 16 KiB',
    ),
  headers: z.record(header, z.string()).optional().describe('Headers by name'),
  secretHeaders: z
    .record(header, z.string().regex(/^(env|file):.+/))
    .optional()
    .describe(
      'Secret headers, as references (env:NAME or file:PATH) that the worker resolves. For example, use env:ALERTS_AUTH for the authorization header',
    ),
  json: z.unknown().optional().describe('The request body, sent as JSON'),
  body: z.string().optional().describe('The request body, sent unchanged'),
  statuses: z
    .array(z.int().min(100).max(599))
    .optional()
    .describe('The status codes that indicate success. Default: 200 to 299'),
  returns: returnsInput.describe(
    'The format of the response body: text, lines, or { json: TYPE }, such as { json: { status: string } }',
  ),
}

const output = z.strictObject({
  status: z.int().describe('The status code of the response'),
  returned: z.unknown().describe('The response body, parsed as the type declared in returns'),
})

const readSchema = z.strictObject({
  method: z.enum(['GET', 'HEAD', 'POST', 'QUERY']).default('GET').describe('The HTTP method'),
  ...shared,
})
const changeSchema = z.strictObject({
  method: z.enum(['POST', 'PUT', 'PATCH', 'DELETE']).default('POST').describe('The HTTP method'),
  ...shared,
})

export const httpRequestRead = defineAction({
  name: 'http.request.read',
  title: 'query an HTTP API',
  doc: 'Sends a read-only HTTP request from the worker. The request is also sent during planning, is polled by gates and is retried after a failure. Follows redirects. Declare the response format in `returns`; later steps can read the response as `steps.ID.returned`. QUORATE_HTTP restricts the allowed addresses.',
  effect: 'read',
  needs: [],
  subject: ['url'],
  input: readSchema,
  output,
  typedByStep: true,
  example: { url: 'https://alerts.example.org/api/v2/status', returns: { json: { uptime: 'string' } } },
  run: (asked, context) => send(asked, context, true),
})

export const httpRequestChange = defineAction({
  name: 'http.request.change',
  title: 'make a change through an HTTP API',
  doc: 'Sends a state-changing HTTP request from the worker. The request is sent only once, and redirects are not followed. If there is no response, or the response does not show whether the change was applied, the run waits for a decision. A plan shows the request but does not send it. QUORATE_HTTP restricts the allowed addresses.',
  effect: 'change',
  mayDisrupt: true,
  needs: [],
  unattended: true,
  subject: ['url'],
  input: changeSchema,
  output,
  typedByStep: true,
  oneChange: true,
  example: {
    url: 'https://alerts.example.org/api/v2/silences',
    json: { comment: 'rolling restart' },
    returns: { json: { silenceID: 'string' } },
  },
  preconditions: [addressAllowed, headerSecretsReadable, returnsValid, otherSideAgrees],
  run: (asked, context) => send(asked, context, false),
})

async function send(
  asked: z.output<typeof readSchema> | z.output<typeof changeSchema>,
  context: ActionContext,
  reads: boolean,
): Promise<z.output<typeof output>> {
  const { method, url, headers = {}, secretHeaders = {}, json, body, statuses, returns } = asked
  const hidden = await readSecrets(secretHeaders, 'header')
  const query = encodeQuery(asked.query ?? {})
  const answer = await context.http({
    method,
    url: withQuery(url, query),
    shownQuery: query,
    headers: {
      ...(json !== undefined && { 'content-type': 'application/json' }),
      ...headers,
      ...Object.fromEntries(hidden),
    },
    body: json === undefined ? (body ?? '') : JSON.stringify(json),
    reads,
  })
  const isExpected = statuses?.includes(answer.status) ?? (answer.status >= 200 && answer.status < 300)
  const { host } = new URL(url)
  const problem = `${host} returned status ${answer.status}, but the response is invalid`
  return withRedaction(async () => {
    if (!isExpected) throw unexpected(host, answer, reads)
    return { status: answer.status, returned: parseResult(problem, () => readReturned(returns, answer.body)) }
  }, secrets.including(hidden))
}

/**
 * Encodes spaces as `%20`, because `+` means a space only in form data. Source: URL Standard,
 * "application/x-www-form-urlencoded".
 */
function encodeQuery(query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    [values].flat().map((value): [string, string] => [name, String(value)]),
  )
  return new URLSearchParams(pairs).toString().replaceAll('+', '%20')
}

/** Appends the query. An invalid URL is returned unchanged, for the client to reject. */
function withQuery(url: string, query: string): string {
  if (query === '' || !URL.canParse(url)) return url
  const whole = new URL(url)
  whole.search = whole.search === '' ? query : `${whole.search}&${query}`
  return whole.href
}

/**
 * Converts an unexpected status to an error. A 4xx response to a change means that nothing was done and retrying will
 * not help. 307 and 308 ask the client to repeat the request at another URL. After any other status, the change may
 * have been applied; a 303, for example, usually points to the result.
 */
function unexpected(host: string, { status, body, location }: HttpAnswer, reads: boolean): Error {
  const said = redactedEnd(body, 500)
  const message = `${host} returned status ${status}${said === '' ? '.' : `: ${said}`}`
  // The query of the target can contain secrets.
  if (location !== undefined && [307, 308].includes(status))
    return new ActionError(
      `${host} returned status ${status} and redirects to ${location.replace(/[?#].*/s, '')}, but a change does not follow redirects. Use that URL.`,
    )
  if (reads || [307, 308, 425, 429].includes(status)) return new ActionError(message)
  if (status < 400)
    return new UnknownOutcomeError(
      `${message} The change may have been applied. If ${status} means success, add it to statuses.`,
    )
  if (status >= 500 || status === 408) return new UnknownOutcomeError(message)
  return new RefusedError(message, { precondition: 'other-side-agrees' })
}
