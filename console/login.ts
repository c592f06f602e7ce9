import { createHash, createHmac, randomUUID, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { z } from 'zod'
import type { SiteRequest } from '../audit/site/request.ts'
import type { SiteFile, SiteResponse } from '../audit/site/response.ts'
import { html } from '../audit/report/markup.ts'
import { messageHtml } from '../audit/report/prose.ts'
import { page } from '../audit/site/frame.ts'
import type { SigningKey } from '../client/signing.ts'
import type { Policy } from '../dsl/policy/policy.ts'
import { isLoopback } from '../dsl/util/address.ts'

/** A logged-in user. */
export const session = z.object({ name: z.string(), groups: z.array(z.string()) })
export type Session = z.output<typeof session>

/** Identifies a login without revealing its cookie. */
export interface SessionKey {
  readonly id: string
  /** When the cookie expires. */
  readonly untilMs: number
}

/** The sessions that users have ended before their cookies expired. */
export interface Logouts {
  add(key: SessionKey): Promise<void>
  /** Throws if the answer is unknown. */
  has(key: SessionKey): Promise<boolean>
}

/** A site's login method and its ended sessions. */
export interface Entrance {
  readonly login: ConsoleLogin
  readonly logouts: Logouts
}

/** Returns the user who is logged in. */
export async function loggedInUser({ login, logouts }: Entrance, request: IncomingMessage) {
  const cookie = login.cookies.open(request, 'session', session)
  return cookie && !(await logouts.has(cookie)) ? cookie.content : undefined
}

/** A login method. */
export interface ConsoleLogin {
  readonly cookies: Cookies
  /**
   * Returns a request's origin. Returns undefined if the hostname does not belong to the console, as in a DNS rebinding
   * attack.
   */
  originOf(host: string): string | undefined
  /**
   * Handles requests that are part of the login flow. Returns undefined for all others. A `person` who is logged in
   * keeps their session, because a logout would not end one that had been replaced.
   */
  answer(request: IncomingMessage, parsed: SiteRequest, person?: Session): Promise<SiteResponse | undefined>
  /** Handles a page request from a user who is not logged in. */
  challenge(request: IncomingMessage): Promise<SiteResponse>
  /** Returns the page that ends the user's session with the provider, if there is one. */
  logoutUrl?(request: IncomingMessage): Promise<string | undefined>
  /**
   * Returns the key that signs for a user, and the roles that the signature attests. If no roles are returned, they are
   * looked up by user name.
   */
  credentials(
    person: Session,
    policy: Policy | undefined,
  ): { readonly key?: SigningKey | undefined; readonly roles?: readonly string[] }
}

export const redirect = (location: string, ...cookies: readonly string[]): SiteFile => ({
  status: 303,
  type: 'text/plain',
  body: '',
  headers: { location, 'set-cookie': [...cookies] },
})

/** Returns `path` if it is on this site, otherwise `/`. Browsers treat `//host` and `/\host` as another site. */
export const sameSitePath = (path: string): string => (/^\/(?![/\\])[!-~]*$/.test(path) ? path : '/')

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
const isSame = (one: string, other: string): boolean => timingSafeEqual(digest(one), digest(other))

/** Signed cookies. The expiry time is signed too, so expiry does not rely on the browser. */
export class Cookies {
  readonly #secret: string
  readonly #prefix: string
  readonly #flags: string

  /** Browsers share cookies between ports, so each console on a machine uses different cookie names. */
  constructor(secret: string, isSecure: boolean) {
    this.#secret = secret
    this.#prefix = `${isSecure ? '__Host-' : ''}quorate-${this.#sign('name', '').slice(0, 8)}-`
    this.#flags = `; Path=/; HttpOnly; SameSite=Lax${isSecure ? '; Secure' : ''}`
  }

  /** Returns the value of a `set-cookie` header. */
  write(name: string, content: unknown, forMs: number): string {
    const text = Buffer.from(
      JSON.stringify({ content, untilMs: Date.now() + forMs, nonce: randomUUID() }),
    ).toString('base64url')
    return `${this.#prefix}${name}=${text}.${this.#sign(name, text)}; Max-Age=${Math.ceil(forMs / 1000)}${this.#flags}`
  }

  read<Content>(request: IncomingMessage, name: string, schema: z.ZodType<Content>): Content | undefined {
    return this.open(request, name, schema)?.content
  }

  /** Returns a valid cookie's content, its expiry and an ID that all its copies have. */
  open<Content>({ headers }: IncomingMessage, name: string, schema: z.ZodType<Content>) {
    const start = `${this.#prefix}${name}=`
    const cookie = headers.cookie?.split(/;\s*/).find((one) => one.startsWith(start))
    const [text = '', signature = ''] = cookie?.slice(start.length).split('.') ?? []
    if (!isSame(signature, this.#sign(name, text))) return undefined
    const stored = z.object({ content: schema, untilMs: z.number() })
    const { data } = stored.safeParse(JSON.parse(Buffer.from(text, 'base64url').toString()))
    return data && data.untilMs > Date.now() ? { ...data, id: digest(signature).toString('hex') } : undefined
  }

  /** Returns the names that have this start, oldest first. Source: RFC 6265, section 5.4. */
  names({ headers: { cookie = '' } }: IncomingMessage, start: string): readonly string[] {
    const own = cookie.split(/;\s*/).filter((one) => one.startsWith(this.#prefix + start))
    return own.map((one) => one.slice(this.#prefix.length, one.indexOf('=')))
  }

  #sign(name: string, text: string): string {
    return createHmac('sha256', this.#secret).update(`${name} ${text}`).digest('base64url')
  }
}

/** The content security policy stops a form's redirect to another site, so the provider is reached by a refresh. */
export async function logOut({ login, logouts }: Entrance, request: IncomingMessage): Promise<SiteFile> {
  const cookie = login.cookies.open(request, 'session', session)
  if (cookie) await logouts.add(cookie)
  const cleared = ['session', 'token'].map((name) => login.cookies.write(name, null, 0))
  const url = await login.logoutUrl?.(request)
  if (url === undefined) return redirect('/logout', ...cleared)
  return {
    type: 'text/html',
    body: 'Logging out',
    headers: { refresh: `0; url=${url}`, 'set-cookie': cleared },
  }
}

export interface TokenLogin {
  readonly token: string
  /** The local user, and their personal key if they have one. */
  readonly name: string
  readonly key: SigningKey | undefined
  readonly sessionMs: number
}

/** Treats anyone who has the token as the user who started the console. For loopback only. */
export function tokenLogin({ token, name, key, sessionMs }: TokenLogin): ConsoleLogin {
  const cookies = new Cookies(token, false)
  const advice =
    'Open a link with a token, as `quorate serve` and `quorate up` print them, or paste its token here. For a local run, `quorate watch RUN` prints one in a terminal.'
  const refusal = page(
    'Not logged in',
    html`<p>${messageHtml(advice)}</p>
      <form class="actions">
        <div><input name="token" type="password" aria-label="Token" placeholder="Token" required /></div>
        <button class="main">Log in</button>
      </form>`,
    401,
  )
  return {
    cookies,
    originOf: (host) =>
      URL.canParse(`http://${host}`) && isLoopback(new URL(`http://${host}`).hostname)
        ? `http://${host}`
        : undefined,
    async answer({ method, url = '/' }, { query }, person) {
      const given = query.text('token')
      if (given === undefined || method !== 'GET') return undefined
      const path = sameSitePath(query.with(url.split('?')[0] ?? '/', { token: undefined }))
      if (person) return redirect(path)
      if (!isSame(given, token)) return refusal
      return redirect(path, cookies.write('session', { name, groups: [] }, sessionMs))
    },
    challenge: async () => refusal,
    credentials: () => ({ key }),
  }
}
