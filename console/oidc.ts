import * as openid from 'openid-client'
import { z } from 'zod'
import { errorPage } from '../audit/site/frame.ts'
import { openSigningKey } from '../client/signing.ts'
import { isUnnamed } from '../dsl/policy/person.ts'
import type { Policy } from '../dsl/policy/policy.ts'
import { rolesOfGroups } from '../dsl/policy/vouched.ts'
import { isLoopback } from '../dsl/util/address.ts'
import { messageOf, oneLine } from '../dsl/util/text.ts'
import { Cookies, type ConsoleLogin, sameSitePath, redirect } from './login.ts'

export interface OidcSettings {
  /** The console's URL, as seen by the browser. */
  readonly url: URL
  readonly issuer: URL
  readonly clientId: string
  readonly clientSecret: string | undefined
  readonly scopes: string
  readonly nameClaim: string
  readonly groupsClaim: string
  readonly sessionMs: number
  readonly keyFile: string
  /** The name under which the policy lists the key in `keyFile`. */
  readonly signer: string
  readonly policy: () => Promise<Policy | undefined>
}

const begun = z.object({ state: z.string(), nonce: z.string(), verifier: z.string(), path: z.string() })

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
    errorPage(
      status,
      'Login failed',
      `${issuer.host}: ${whyFailed(error)}. In an emergency, use \`quorate\` with a personal key.`,
    )
  return {
    cookies,
    originOf: (host) => (host.toLowerCase() === url.host ? url.origin : undefined),
    async challenge(path) {
      const [state, nonce, verifier] = [
        openid.randomState(),
        openid.randomNonce(),
        openid.randomPKCECodeVerifier(),
      ]
      const code_challenge = await openid.calculatePKCECodeChallenge(verifier)
      const asked = {
        redirect_uri: callback.href,
        scope: settings.scopes,
        state,
        nonce,
        code_challenge,
        code_challenge_method: 'S256',
      }
      const cookie = cookies.write(
        'login',
        { state, nonce, verifier, path: path.slice(0, 1000) },
        15 * 60_000,
      )
      return discover().then(
        (known) => redirect(openid.buildAuthorizationUrl(known, asked).href, cookie),
        (error: unknown) => failed(503, error),
      )
    },
    async answer(request, { path }) {
      if (`/${path.join('/')}` !== callback.pathname) return undefined
      const login = cookies.read(request, 'login', begun)
      if (login === undefined) return errorPage(400, 'The login attempt has expired', 'Open the page again.')
      try {
        const { name, groups } = await readPerson(
          await discover(),
          new URL(request.url ?? '', url),
          login,
          settings,
        )
        // Cookies are limited to 4 kB, and a user may be in hundreds of groups.
        const used = new Set(Object.values((await settings.policy())?.groups ?? {}).flat())
        const person = { name, groups: groups.filter((group) => used.has(group)) }
        return redirect(
          sameSitePath(login.path),
          cookies.write('session', person, settings.sessionMs),
          cookies.write('login', null, 0),
        )
      } catch (error) {
        return failed(403, error)
      }
    },
    credentials({ groups }, policy) {
      const roles = policy ? rolesOfGroups(policy, signer, groups) : []
      return { key: openSigningKey(keyFile, signer, roles), roles }
    },
  }
}

/** Selects the client authentication method, Basic by default. Source: OpenID Connect Discovery 1.0, section 3. */
const basicOrPost =
  (secret: string): openid.ClientAuth =>
  (server, ...others) => {
    const isBasic = server.token_endpoint_auth_methods_supported?.includes('client_secret_basic') ?? true
    return (isBasic ? openid.ClientSecretBasic : openid.ClientSecretPost)(secret)(server, ...others)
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
  const name = claims[nameClaim]
  if (typeof name !== 'string' || name.length > 200 || isUnnamed(name))
    throw new Error(`the provider sent no name in the "${nameClaim}" claim (set by QUORATE_OIDC_NAME_CLAIM)`)
  return { name, groups: [claims[groupsClaim]].flat().filter((group) => typeof group === 'string') }
}

function whyFailed(error: unknown): string {
  const isOfProvider =
    error instanceof openid.AuthorizationResponseError || error instanceof openid.ResponseBodyError
  const cause = error instanceof Error && error.cause instanceof Error ? ` (${error.cause.message})` : ''
  return oneLine(
    isOfProvider ? `${error.error} ${error.error_description ?? ''}` : `${messageOf(error)}${cause}`,
    300,
  )
}
