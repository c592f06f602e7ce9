import type { IncomingMessage } from 'node:http'
import * as openid from 'openid-client'
import { z } from 'zod'
import { html } from '../audit/report/markup.ts'
import { messageHtml } from '../audit/report/prose.ts'
import { page } from '../audit/site/frame.ts'
import { openSigningKey } from '../client/signing.ts'
import type { Policy } from '../dsl/policy/policy.ts'
import { rolesOfGroups } from '../dsl/policy/vouched.ts'
import { isLoopback } from '../dsl/util/address.ts'
import { messageOf, oneLine } from '../dsl/util/text.ts'
import { Cookies, type ConsoleLogin, sameSitePath, redirect } from './login.ts'
import { defaultScopes, personIn } from './claims.ts'
import { listed } from '../dsl/util/near.ts'

export interface OidcSettings {
  /** The console's URL, as seen by the browser. */
  readonly url: URL
  readonly issuer: URL
  readonly clientId: string
  readonly clientSecret: string | undefined
  readonly scopes: string | undefined
  readonly nameClaim: string
  readonly groupsClaim: string
  readonly sessionMs: number
  readonly keyFile: string
  /** The name under which the policy lists the key in `keyFile`. */
  readonly signer: string
  readonly policy: () => Promise<Policy | undefined>
}

const begun = z.object({
  state: z.string(),
  nonce: z.string(),
  verifier: z.string(),
  path: z.string(),
  rejected: z.number(),
  isSwitch: z.boolean().default(false),
})

const mostLogins = 7
const loginCookie = (state = ''): string => `login.${state.slice(0, 8)}`

const switchPath = '/login/switch'

/** The provider remembers its user, so trying again would only repeat a refusal of that user. */
const refusedLogin = (status: number, title: string, message: string) =>
  page(
    title,
    html`<p>${messageHtml(message)}</p>
      <div class="actions">
        <a class="button" href="/">Try again</a>
        <a class="button" href="${switchPath}">Log in as another user</a>
      </div>`,
    status,
  )

/** OpenID Connect with the authorization code flow and PKCE. Source: OpenID Connect Core 1.0, section 3.1. */
export function oidcLogin(settings: OidcSettings): ConsoleLogin {
  const { url, issuer, clientId, clientSecret, keyFile, signer } = settings
  // Ed25519 signatures are deterministic, so all consoles with this key share their sessions.
  const secret = openSigningKey(keyFile, signer).sign({ format: 'quorate-session/1' }, 0).value
  const cookies = new Cookies(secret, url.protocol === 'https:')
  const callback = new URL('/login/callback', url)
  let provider: openid.Configuration | undefined
  /** Discovery is lazy, so that the console can start while its provider is down. */
  const discover = async () =>
    (provider ??= await openid.discovery(
      issuer,
      clientId,
      undefined,
      clientSecret === undefined ? openid.None() : basicOrPost(clientSecret),
      {
        timeout: 10,
        // oxlint-disable-next-line typescript/no-deprecated -- the library marks it only to make it stand out
        execute: isLoopback(issuer.hostname) ? [openid.allowInsecureRequests] : [],
      },
    ))
  const failed = (status: number, error: unknown) =>
    refusedLogin(
      status,
      'Login failed',
      `${issuer.host}: ${whyFailed(error)}. In an emergency, use \`quorate\` with a personal key.`,
    )
  const scopesOf = (known: openid.Configuration): readonly string[] =>
    settings.scopes === undefined
      ? defaultScopes(settings, known.serverMetadata().scopes_supported)
      : [settings.scopes]
  /**
   * Sends the user to the provider. `rejected` counts the requests whose scopes it has rejected.
   * With `isSwitch`, it asks who is logging in even if it has a session (section 3.1.2.1, `prompt`).
   */
  async function begin(request: IncomingMessage, path: string, rejected: number, isSwitch = false) {
    const [state, nonce, verifier] = [
      openid.randomState(),
      openid.randomNonce(),
      openid.randomPKCECodeVerifier(),
    ]
    const code_challenge = await openid.calculatePKCECodeChallenge(verifier)
    const asked = {
      redirect_uri: callback.href,
      state,
      nonce,
      code_challenge,
      code_challenge_method: 'S256',
      ...(isSwitch && { prompt: 'login' }),
    }
    // Each tab has its own cookie. The oldest are removed, because browsers send them all with every request.
    const stored = [
      ...cookies
        .names(request, 'login.')
        .slice(0, -mostLogins)
        .map((name) => cookies.write(name, null, 0)),
      cookies.write(loginCookie(state), { state, nonce, verifier, path, rejected, isSwitch }, 15 * 60_000),
    ]
    return discover().then(
      (known) => {
        const scope = scopesOf(known)[rejected] ?? ''
        return redirect(openid.buildAuthorizationUrl(known, { ...asked, scope }).href, ...stored)
      },
      (error: unknown) => failed(503, error),
    )
  }
  return {
    cookies,
    originOf: (host) => (host.toLowerCase() === url.host ? url.origin : undefined),
    challenge: (request) => begin(request, (request.url ?? '/').slice(0, 600), 0),
    async answer(request, { path, query }, person) {
      if (`/${path.join('/')}` === switchPath) return person ? redirect('/') : begin(request, '/', 0, true)
      if (`/${path.join('/')}` !== callback.pathname) return undefined
      const login = cookies.read(request, loginCookie(query.text('state')), begun)
      if (login === undefined)
        return refusedLogin(400, 'The login attempt has expired', 'Nobody was logged in.')
      if (person) return redirect(sameSitePath(login.path), cookies.write(loginCookie(login.state), null, 0))
      try {
        const rejected = login.rejected + 1
        if (query.text('error') === 'invalid_scope' && rejected < scopesOf(await discover()).length)
          return await begin(request, login.path, rejected, login.isSwitch)
        const { name, groups, token } = await readPerson(
          await discover(),
          new URL(request.url ?? '', url),
          login,
          settings,
        )
        const policy = await settings.policy()
        if (!policy || rolesOfGroups(policy, signer, groups).length === 0)
          return refusedLogin(
            403,
            'Not permitted',
            `${name} is not in any group that has a role in the policy. The provider's "${settings.groupsClaim}" claim has: ${listed(groups, 200) || 'nothing'}. The names under "groups" in the policy must match exactly.`,
          )
        // Cookies are limited to 4 kB, and a user may be in hundreds of groups.
        const used = new Set(Object.values(policy.groups ?? {}).flat())
        return redirect(
          sameSitePath(login.path),
          cookies.write(
            'session',
            { name, groups: groups.filter((group) => used.has(group)) },
            settings.sessionMs,
          ),
          cookies.write('token', token.length < 2800 ? token : '', settings.sessionMs),
          cookies.write(loginCookie(login.state), null, 0),
        )
      } catch (error) {
        return failed(403, error)
      }
    },
    /** Source: OpenID Connect RP-Initiated Logout 1.0, section 2. */
    async logoutUrl(request) {
      const known = await discover().catch(() => undefined)
      if (known?.serverMetadata().end_session_endpoint === undefined) return undefined
      const token = cookies.read(request, 'token', z.string())
      return openid.buildEndSessionUrl(known, token ? { id_token_hint: token } : {}).href
    },
    credentials({ groups }, policy) {
      const roles = policy ? rolesOfGroups(policy, signer, groups) : []
      return { key: openSigningKey(keyFile, signer, roles), roles }
    },
  }
}

/**
 * Selects the client authentication method, Basic by default. Source: OpenID Connect Discovery 1.0, section 3. The
 * library also escapes `-`, `.` and `_`, which some providers do not decode: https://github.com/panva/oauth4webapi/issues/165.
 */
const basicOrPost =
  (secret: string): openid.ClientAuth =>
  (server, client, body, headers) => {
    const isBasic = server.token_endpoint_auth_methods_supported?.includes('client_secret_basic') ?? true
    if (isBasic)
      headers.set(
        'authorization',
        `Basic ${btoa([client.client_id, secret].map(encodeURIComponent).join(':'))}`,
      )
    else openid.ClientSecretPost(secret)(server, client, body, headers)
  }

/** Reads the user's name and groups. Some providers put the claims in the ID token, others only in UserInfo. */
async function readPerson(
  provider: openid.Configuration,
  at: URL,
  login: z.output<typeof begun>,
  { nameClaim, groupsClaim }: OidcSettings,
) {
  const checks = { expectedState: login.state, expectedNonce: login.nonce, pkceCodeVerifier: login.verifier }
  const tokens = await openid.authorizationCodeGrant(provider, at, checks)
  const ofToken = tokens.claims()
  if (ofToken === undefined) throw new Error('the provider sent no ID token')
  const isWhole =
    (nameClaim in ofToken && groupsClaim in ofToken) || !provider.serverMetadata().userinfo_endpoint
  const claims = isWhole
    ? ofToken
    : { ...(await openid.fetchUserInfo(provider, tokens.access_token, ofToken.sub)), ...ofToken }
  return { ...personIn(claims, { nameClaim, groupsClaim }), token: tokens.id_token ?? '' }
}

function whyFailed(error: unknown): string {
  const isOfProvider =
    error instanceof openid.AuthorizationResponseError || error instanceof openid.ResponseBodyError
  const cause = error instanceof Error && error.cause instanceof Error ? ` (${error.cause.message})` : ''
  return oneLine(
    isOfProvider ? `${error.error} ${error.error_description ?? ''}` : `${messageOf(error)}${cause}`,
    600,
  )
}
