import { z } from 'zod'
import { WrongResult } from '../../dsl/program/returned.ts'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../common/failure.ts'
import type { HttpAnswer } from '../common/http/client.ts'
import { readReturned, returnsInput } from '../common/redact/returned.ts'
import { requireSecret } from '../common/redact/secret-value.ts'
import { redactedEnd } from '../common/redact/secrets.ts'
import { addressAllowed, headerSecretsReadable, otherSideAgrees, returnsValid } from './preconditions.ts'

const header = z.string().regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/)

const queryValue = z.union([z.string(), z.number(), z.boolean()])
const querySchema = z.record(z.string().min(1), z.union([queryValue, z.array(queryValue)]))
type Query = z.output<typeof querySchema>

const longestQuery = 16 * 1024

const shared = {
  url: z.string().describe('The address, with http:// or https://'),
  query: querySchema
    .refine(
      (query) => encodeQuery(query).length <= longestQuery,
      'must have at most 16 KiB when it is encoded',
    )
    .optional()
    .describe(
      'Parameters by name, which are encoded and added to those in the URL. A list repeats the name. At most 16 KiB',
    ),
  headers: z.record(header, z.string()).optional().describe('Headers by name'),
  secretHeaders: z
    .record(header, z.string().regex(/^(env|file):.+/))
    .optional()
    .describe(
      'Headers with secrets: references (env:NAME or file:PATH) that the worker reads, such as env:ALERTS_AUTH for the header authorization',
    ),
  json: z.unknown().optional().describe('A body that is sent as JSON'),
  body: z.string().optional().describe('A body that is sent as it is'),
  statuses: z
    .array(z.int().min(100).max(599))
    .optional()
    .describe('The status codes that mean success. Default: 200 to 299'),
  returns: returnsInput.describe(
    'What the server answers: text, lines, or { json: TYPE }, such as { json: { status: string } }',
  ),
}

const output = z.strictObject({
  status: z.int().describe('The status code of the answer'),
  returned: z.unknown().describe('The body of the answer, in the type that the step declares in returns'),
})

const readSchema = z.strictObject({
  method: z.enum(['GET', 'HEAD', 'POST', 'QUERY']).default('GET').describe('The method'),
  ...shared,
})
const changeSchema = z.strictObject({
  method: z.enum(['POST', 'PUT', 'PATCH', 'DELETE']).default('POST').describe('The method'),
  ...shared,
})

export const httpRequestRead = defineAction({
  name: 'http.request.read',
  title: 'ask a web service',
  doc: 'Sends an HTTP request that changes nothing from the worker. A plan sends it too, a gate repeats it, and the run repeats it after a failure. Follows redirects. The step declares in `returns` what the server answers, and later steps read it as `steps.ID.returned`. QUORATE_HTTP limits the addresses.',
  effect: 'read',
  subject: ['url'],
  input: readSchema,
  output,
  typedByStep: true,
  example: { url: 'https://alerts.example.org/api/v2/status', returns: { json: { uptime: 'string' } } },
  run: (asked, context) => send(asked, context, true),
})

export const httpRequestChange = defineAction({
  name: 'http.request.change',
  title: 'change something through a web service',
  doc: 'Sends an HTTP request that changes something from the worker. It is sent once and follows no redirects. If the answer leaves open whether the server made the change, or if there is none, the run waits for a person. A plan shows the request and does not send it. QUORATE_HTTP limits the addresses.',
  effect: 'change',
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
  const hidden = await Promise.all(
    Object.entries(secretHeaders).map(
      async ([name, source]) => [name, await requireSecret(source, `header ${name}`)] as const,
    ),
  )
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
  if (!isExpected) throw unexpected(host, answer, reads)
  try {
    return { status: answer.status, returned: readReturned(returns, answer.body) }
  } catch (error) {
    if (!(error instanceof WrongResult)) throw error
    throw new UnknownOutcomeError(
      `${host} answered ${answer.status}, but the answer cannot be used: ${error.message}.`,
    )
  }
}

/** A blank becomes `%20`, because only forms read `+` as one. Source: URL Standard, "application/x-www-form-urlencoded". */
function encodeQuery(query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    [values].flat().map((value): [string, string] => [name, String(value)]),
  )
  return new URLSearchParams(pairs).toString().replaceAll('+', '%20')
}

/** Leaves an invalid URL as it is, for the client to refuse. */
function withQuery(url: string, query: string): string {
  if (query === '' || !URL.canParse(url)) return url
  const whole = new URL(url)
  whole.search = whole.search === '' ? query : `${whole.search}&${query}`
  return whole.href
}

/**
 * A server that answers 4xx to a change did nothing, and a retry cannot help. With 307 and 308 it asks for the same
 * request at another address. After any other status it may have made the change: 303 usually points to the result.
 */
function unexpected(host: string, { status, body }: HttpAnswer, reads: boolean): Error {
  const said = redactedEnd(body, 500)
  const message = `${host} answered ${status}${said === '' ? '.' : `: ${said}`}`
  if (reads || [307, 308, 425, 429].includes(status)) return new ActionError(message)
  if (status < 400)
    return new UnknownOutcomeError(
      `${message} It may have made the change. If ${status} means success, add it to statuses.`,
    )
  if (status >= 500 || status === 408) return new UnknownOutcomeError(message)
  return new RefusedError(message, { precondition: 'other-side-agrees' })
}
