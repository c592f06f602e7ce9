import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import { isIP, type LookupFunction } from 'node:net'
import type { Dispatcher } from 'undici'
import { ActionError, InputError, RefusedError, UnknownOutcomeError } from '../failure.ts'
import { withoutBrackets } from '../../../dsl/util/address.ts'
import { proxyFor } from '../../../dsl/util/proxy.ts'
import { authorityHint, errorCodeOf, messageOf } from '../../../dsl/util/text.ts'
import type { Allowed } from './allowed.ts'
import { readBody } from './body.ts'
import { basicLogin, proxyUrl } from './proxy.ts'

export interface HttpRequest {
  readonly method: string
  readonly url: string
  /** The part of the query string that is shown in a plan. The rest may contain secrets. */
  readonly shownQuery?: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string
  /** True if the request is read-only. Only such requests are sent during planning or follow redirects. */
  readonly reads: boolean
  /** If set, the URL is only checked to be valid and allowed. Nothing is sent, and the response has status 0. */
  readonly unsent?: true
}

export interface HttpAnswer {
  readonly status: number
  readonly body: string
  /** The target of a redirect that was not followed. */
  readonly location?: string
}

/**
 * Sends a request. Throws `UnknownOutcomeError` if the request may have arrived but the response is missing or
 * incomplete.
 */
export type SendHttp = (request: HttpRequest, signal: AbortSignal) => Promise<HttpAnswer>

const mostRedirects = 5

export function createHttp(allowed: Allowed, environment = process.env): SendHttp {
  return async (asked, signal) => {
    let request = asked
    for (let redirects = 0; ; redirects++) {
      const proxy = proxyFor(urlOf(request.url), environment)
      const route = { allowed, environment, proxy: proxy === undefined ? undefined : proxyUrl(proxy) }
      const answer = await sendOnce(request, route, signal)
      const { location } = answer
      if (location === undefined || !asked.reads) return answer
      if (redirects === mostRedirects)
        throw new ActionError(`${asked.url} redirects more than ${mostRedirects} times.`)
      request = redirected(request, answer.status, location)
    }
  }
}

/**
 * Builds the request that follows a redirect. Headers and bodies can contain secrets, so neither is forwarded to
 * another server. A 303 requires GET: RFC 9110, 15.4.4.
 */
function redirected(request: HttpRequest, status: number, location: string): HttpRequest {
  const [from, url] = [new URL(request.url), new URL(location, request.url)]
  const next = { ...request, url: url.href, headers: url.origin === from.origin ? request.headers : {} }
  if (status === 303 && request.method !== 'HEAD') return { ...next, method: 'GET', body: '' }
  if (!request.body || url.hostname === from.hostname) return next
  throw new ActionError(
    `${shown(from)} redirects to ${shown(url)}, but the request body is not forwarded to another host. Use that URL directly.`,
  )
}

interface Route {
  readonly allowed: Allowed
  readonly environment: NodeJS.ProcessEnv
  readonly proxy: URL | undefined
}

async function sendOnce(asked: HttpRequest, route: Route, signal: AbortSignal): Promise<HttpAnswer> {
  const url = urlOf(asked.url)
  const addresses = await allowedAddressesOf(url, route)
  if (asked.unsent) return { status: 0, body: '' }
  // Connect to the addresses that were checked. The name must not be resolved again.
  const resolved: LookupFunction = (_name, { all }, done) => {
    const [{ address, family } = { address: '', family: 4 }] = addresses
    if (all === true) done(null, [...addresses])
    else done(null, address, family)
  }
  const { method, body = '' } = asked
  const login = basicLogin(url)
  const given = Object.entries(asked.headers).map(([name, value]) => [name.toLowerCase(), value] as const)
  const headers = {
    'user-agent': 'quorate',
    ...(login && { authorization: login }),
    ...Object.fromEntries(given),
  }
  let connected = false
  const { createDispatcher } = await import('./dispatcher.ts')
  const dispatcher = createDispatcher(route.environment, {
    signal,
    // The step's timeout applies.
    silentMs: 0,
    lookup: resolved,
    onConnect: () => (connected = true),
  })
  try {
    signal.throwIfAborted()
    const path = `${url.pathname}${url.search}`
    return await read(
      await dispatcher.request({ origin: url.origin, path, method, headers, body }),
      asked,
      signal,
    )
  } catch (error) {
    if (error instanceof ActionError || error instanceof UnknownOutcomeError || signal.aborted) throw error
    const code = errorCodeOf(error)
    const through = route.proxy ? ` through the proxy ${route.proxy.host}` : ''
    const why = `${method} ${shown(url)} got no response${through}: ${messageOf(error) || code}${authorityHint(code)}.`
    // undici reports a proxy's 407 as an invalid argument: `Http1ProxyWrapper` in lib/dispatcher/proxy-agent.js.
    if (connected && !asked.reads && code !== 'UND_ERR_INVALID_ARG')
      throw new UnknownOutcomeError(`${why} The server may have received the request.`)
    throw new ActionError(`${why}${asked.reads ? '' : ' Nothing was sent.'}`)
  } finally {
    await dispatcher.destroy()
  }
}

/** Formats a URL for display, without the query string and user name, which can contain secrets. */
const shown = ({ origin, pathname }: URL): string => `${origin}${pathname}`

function urlOf(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw new InputError('The URL is invalid. Use http://HOST/PATH or https://HOST/PATH.')
  return url
}

async function allowedAddressesOf(url: URL, { allowed, proxy }: Route): Promise<readonly LookupAddress[]> {
  const name = withoutBrackets(url.hostname)
  const family = isIP(name)
  const found =
    family === 0
      ? await lookup(name, { all: true }).catch((error: NodeJS.ErrnoException) => {
          // On many networks, only the proxy can resolve public names.
          if (proxy) return []
          throw new ActionError(
            `Could not resolve ${name}: ${error.code ?? error.message}. Nothing was sent.`,
          )
        })
      : [{ address: name, family }]
  const usable = allowed.name(name) ? found : found.filter(({ address }) => allowed.address(address))
  // A proxy chooses which of the resolved addresses to use, so every one must be allowed.
  const isAllowed =
    found.length === 0
      ? allowed.unresolved || allowed.name(name)
      : usable.length >= (proxy ? found.length : 1)
  if (isAllowed) return usable
  throw new RefusedError(
    `This worker is not allowed to send requests to ${name} (${found.map(({ address }) => address).join(', ') || 'address unknown'}). To allow it, add it to QUORATE_HTTP.`,
    { code: 'http-not-allowed' },
  )
}

async function read(
  response: Dispatcher.ResponseData,
  { reads }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpAnswer> {
  const { statusCode: status, headers } = response
  const body = await readBody(response).catch((error: unknown) => {
    if (signal.aborted) throw error
    const why = `The server returned status ${status}, but the response cannot be read: ${messageOf(error)}.`
    throw reads ? new ActionError(why) : new UnknownOutcomeError(`${why} The change may have been applied.`)
  })
  const [location] = [headers['location']].flat()
  const redirects = [301, 302, 303, 307, 308].includes(status)
  return { status, body, ...(redirects && location !== undefined && { location }) }
}
