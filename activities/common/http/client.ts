import { lookup } from 'node:dns/promises'
import { request as plain, type IncomingMessage } from 'node:http'
import { request as secure } from 'node:https'
import { isIP, type LookupFunction } from 'node:net'
import { ActionError, InputError, RefusedError, UnknownOutcomeError } from '../failure.ts'
import { errorCodeOf, messageOf } from '../../../dsl/util/text.ts'
import type { Allowed } from './allowed.ts'

export interface HttpRequest {
  readonly method: string
  readonly url: string
  /** The part of the URL's query that a plan shows. The rest may contain secrets. */
  readonly shownQuery?: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string
  /** The request changes nothing. A plan sends only such requests, and only they follow redirects. */
  readonly reads: boolean
  /** Only checks that the URL is valid and allowed. Nothing is sent, and the answer has the status 0. */
  readonly unsent?: true
}

export interface HttpAnswer {
  readonly status: number
  readonly body: string
}

/** Sends a request. Throws `UnknownOutcomeError` if the server may have received it and did not answer in full. */
export type SendHttp = (request: HttpRequest, signal: AbortSignal) => Promise<HttpAnswer>

const mostRedirects = 5
const longestBody = 1_048_576

export function createHttp(allowed: Allowed): SendHttp {
  return async (asked, signal) => {
    let request = asked
    for (let redirects = 0; ; redirects++) {
      const { answer, location } = await sendOnce(request, allowed, signal)
      if (location === undefined || !asked.reads) return answer
      if (redirects === mostRedirects)
        throw new ActionError(`${asked.url} redirects more than ${mostRedirects} times.`)
      request = redirected(request, location)
    }
  }
}

/** Headers can contain secrets, so another server gets none. */
function redirected(request: HttpRequest, location: string): HttpRequest {
  const url = new URL(location, request.url)
  const isSame = url.origin === new URL(request.url).origin
  return { ...request, url: url.href, headers: isSame ? request.headers : {} }
}

interface Sent {
  readonly answer: HttpAnswer
  readonly location?: string
}

async function sendOnce(asked: HttpRequest, allowed: Allowed, signal: AbortSignal): Promise<Sent> {
  const url = urlOf(asked.url)
  const addresses = await allowedAddressesOf(url, allowed)
  if (asked.unsent) return { answer: { status: 0, body: '' } }
  // The addresses were checked, so the name must not be resolved again.
  const resolved: LookupFunction = (_name, { all }, done) => {
    const [{ address, family } = { address: '', family: 4 }] = addresses
    if (all === true) done(null, [...addresses])
    else done(null, address, family)
  }
  const { method, headers, body = '' } = asked
  const length = body === '' ? {} : { 'content-length': Buffer.byteLength(body) }
  const open = url.protocol === 'https:' ? secure : plain
  let connected = false
  try {
    return await new Promise<Sent>((resolve, reject) => {
      const options = { method, headers: { ...headers, ...length }, signal, lookup: resolved, agent: false }
      const request = open(url, options, (response) => void read(response, asked).then(resolve, reject))
      request.once('error', reject)
      request.once('socket', (socket) =>
        socket.once(url.protocol === 'https:' ? 'secureConnect' : 'connect', () => (connected = true)),
      )
      request.end(body)
    })
  } catch (error) {
    if (error instanceof ActionError || error instanceof UnknownOutcomeError || signal.aborted) throw error
    const why = `${method} ${shown(url)} got no answer: ${messageOf(error) || errorCodeOf(error)}.`
    if (connected && !asked.reads)
      throw new UnknownOutcomeError(`${why} The server may have received the request.`)
    throw new ActionError(`${why}${asked.reads ? '' : ' Nothing was sent.'}`)
  }
}

/** Query strings and user names can contain secrets. */
const shown = ({ origin, pathname }: URL): string => `${origin}${pathname}`

function urlOf(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw new InputError('The URL is invalid. Use http://HOST/PATH or https://HOST/PATH.')
  return url
}

interface Address {
  readonly address: string
  readonly family: number
}

async function allowedAddressesOf(url: URL, allowed: Allowed): Promise<readonly Address[]> {
  const name = url.hostname.replace(/^\[|\]$/g, '')
  const family = isIP(name)
  const found =
    family === 0
      ? await lookup(name, { all: true }).catch((error: NodeJS.ErrnoException) => {
          throw new ActionError(
            `${name} cannot be resolved: ${error.code ?? error.message}. Nothing was sent.`,
          )
        })
      : [{ address: name, family }]
  const usable = allowed.name(name) ? found : found.filter(({ address }) => allowed.address(address))
  if (usable.length > 0) return usable
  throw new RefusedError(
    `This worker sends no requests to ${name} (${found.map(({ address }) => address).join(', ')}). Allow it in QUORATE_HTTP if that is meant.`,
  )
}

async function read(response: IncomingMessage, { reads }: HttpRequest): Promise<Sent> {
  const { statusCode: status = 0, headers } = response
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > longestBody) {
      response.destroy()
      if (reads) throw new ActionError('The answer is longer than 1 MiB.')
      throw new UnknownOutcomeError(
        `The server answered ${status}, but the answer is longer than 1 MiB. It may have made the change.`,
      )
    }
    chunks.push(chunk)
  }
  const { location } = headers
  const redirects = [301, 302, 303, 307, 308].includes(status)
  return {
    answer: { status, body: Buffer.concat(chunks).toString() },
    ...(redirects && location !== undefined && { location }),
  }
}
