import { createHash, generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { html, markupText } from '../audit/report/markup.ts'
import { parseRequest } from '../audit/site/request.ts'
import type { SiteResponse } from '../audit/site/response.ts'
import { session } from './login.ts'
import { oidcLogin } from './oidc.ts'

/**
 * A stand-in for providers that cannot run here, with the settings of docs/how-to/login.md. It refuses unknown scopes,
 * escaped credentials and a wrong verifier, and sends each claim only for its scope.
 */
interface Model {
  readonly scopes: Readonly<Record<string, object>>
  /** Scopes that discovery lists, but that this client may not request. */
  readonly ofOtherClients?: readonly string[]
  readonly path?: string
  readonly hasNoLogout?: true
}

const guid = '6f1c0a52-93d4-4b7e-8a11-0c2d5e7f9b30'
const models: Readonly<Record<string, Model>> = {
  // As seen with Keycloak 26.0.7, in a realm where another client has the scope `groups`.
  Keycloak: {
    scopes: {
      openid: { groups: ['sre'] },
      profile: { preferred_username: 'ada' },
      email: { email: 'ada@corp.com', email_verified: false },
    },
    ofOtherClients: ['groups'],
    path: '/realms/corp',
  },
  'Keycloak without the scope email': {
    scopes: { openid: {}, profile: { preferred_username: 'ada' }, groups: { groups: ['sre'] } },
    ofOtherClients: ['email'],
  },
  'Keycloak without the scope profile': {
    scopes: { openid: {} },
    ofOtherClients: ['profile', 'email', 'groups'],
  },
  // https://learn.microsoft.com/entra/identity-platform/id-token-claims-reference
  Entra: {
    scopes: {
      openid: { groups: ['sre'], ver: '2.0' },
      profile: { oid: guid, preferred_username: 'a@corp.com' },
      email: {},
    },
  },
  // https://developer.okta.com/docs/guides/customize-tokens-groups-claim/
  Okta: {
    scopes: {
      openid: {},
      profile: { preferred_username: 'ada@corp.com' },
      email: {},
      groups: { groups: ['Everyone', 'sre'] },
    },
  },
  // https://developers.google.com/identity/openid-connect/openid-connect
  Google: {
    scopes: {
      openid: { hd: 'corp.com' },
      profile: { name: 'Ada' },
      email: { email: 'ada@corp.com', email_verified: true },
    },
    hasNoLogout: true,
  },
  // https://authjs.dev/reference/core/providers_authentik
  Authentik: {
    scopes: {
      openid: {},
      profile: { preferred_username: 'ada', groups: ['sre'] },
      email: { email: 'a@corp.com', email_verified: false },
    },
  },
}

const directory = mkdtempSync(join(tmpdir(), 'quorate-oidc-'))
afterAll(() => rmSync(directory, { recursive: true }))
const manual = readFileSync(join(__dirname, '../docs/how-to/login.md'), 'utf8')
const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
const [clientId, clientSecret] = ['12-ab.apps.example', 'S-e_c.r~t']

async function startProvider(
  { scopes, ofOtherClients = [], path = '', hasNoLogout }: Model,
  changes: object,
) {
  const server = createServer((request, response) => {
    void request.toArray().then((body) => {
      const answer =
        request.url === `${path}/token` ? tokensFor(request, new URLSearchParams(body.join(''))) : metadata
      return response
        .writeHead('error' in answer ? 400 : 200, { 'content-type': 'application/json', connection: 'close' })
        .end(JSON.stringify(answer))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`
  const metadata = {
    issuer,
    authorization_endpoint: `${issuer}/authorize`,
    token_endpoint: `${issuer}/token`,
    scopes_supported: [...Object.keys(scopes), ...ofOtherClients],
    ...(!hasNoLogout && { end_session_endpoint: `${issuer}/logout` }),
  }
  /** The code is the query of the authorization request. */
  function tokensFor({ headers }: IncomingMessage, form: URLSearchParams) {
    const {
      scope = '',
      nonce,
      code_challenge: challenge,
    } = Object.fromEntries(new URLSearchParams(form.get('code') ?? ''))
    if (headers.authorization !== `Basic ${btoa(`${clientId}:${clientSecret}`)}`)
      return { error: 'invalid_client' }
    if (
      createHash('sha256')
        .update(form.get('code_verifier') ?? '')
        .digest('base64url') !== challenge
    )
      return { error: 'invalid_grant' }
    const iat = Math.floor(Date.now() / 1000)
    const claims = Object.assign(
      { iss: issuer, aud: clientId, sub: '1', iat, exp: iat + 600, nonce },
      ...scope.split(' ').map((one) => scopes[one]),
      changes,
    )
    const signed = [{ alg: 'RS256' }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.')
    return {
      token_type: 'Bearer',
      access_token: 'a',
      id_token: `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`,
    }
  }
  /** Returns the path to which the provider sends the user back. */
  function authorize(url: string): string {
    const { search, searchParams } = new URL(url)
    const isValid = searchParams
      .get('scope')
      ?.split(' ')
      .every((one) => one in scopes)
    const result = isValid ? `code=${encodeURIComponent(search)}` : 'error=invalid_scope'
    return `/login/callback?state=${searchParams.get('state')}&${result}`
  }
  return { issuer, server, authorize }
}

/** Starts a login in two tabs, and completes the first. */
async function logIn(provider: string, changes = {}, claims = {}) {
  const { issuer, server, authorize } = await startProvider(models[provider] ?? { scopes: {} }, changes)
  const documented = (name: string) =>
    new RegExp(`^\\| ${provider} .*QUORATE_OIDC_${name}=(\\w+)`, 'm').exec(manual)?.[1]
  const login = oidcLogin({
    url: new URL('https://console.example'),
    issuer: new URL(issuer),
    clientId,
    clientSecret,
    scopes: undefined,
    nameClaim: documented('NAME_CLAIM') ?? 'preferred_username',
    groupsClaim: documented('GROUPS_CLAIM') ?? 'groups',
    ...claims,
    sessionMs: 600_000,
    keyFile: join(directory, 'key.pem'),
    signer: 'console',
    policy: async () => ({
      roles: {},
      decisions: {},
      groups: { operator: ['sre', 'ada@corp.com'] },
      signers: { console: { key: '', roles: ['operator'] } },
    }),
  })
  const jar = new Map<string, string>()
  const request = (url: string) =>
    ({ url, headers: { cookie: [...jar.values()].join('; ') } }) as IncomingMessage
  const follow = (answer: SiteResponse | undefined): string => {
    if (answer && 'title' in answer) return markupText(html`${answer.content}`)
    for (const cookie of answer?.headers?.['set-cookie'] ?? [])
      jar.set(cookie.replace(/=.*/, ''), cookie.replace(/;.*/, ''))
    return String(answer?.headers?.['location'])
  }
  try {
    let result = follow(await login.challenge(request('/first')))
    follow(await login.challenge(request('/second')))
    for (let visits = 0; result.startsWith(issuer) && visits < 4; visits++) {
      const callback = request(authorize(result))
      const parsed = parseRequest(callback)
      result = follow(parsed && (await login.answer(callback, parsed)))
    }
    const endsSession = (await login.logoutUrl?.(request('/')))?.includes('id_token_hint') ?? false
    return { result, name: login.cookies.read(request('/'), 'session', session)?.name, endsSession }
  } finally {
    server.close()
  }
}

test.each([
  ['Keycloak', {}, 'ada'],
  ['Keycloak', { preferred_username: 'ada@corp.com', email_verified: true }, 'ada@corp.com'],
  ['Keycloak without the scope email', {}, 'ada'],
  ['Entra', {}, guid],
  ['Okta', {}, 'ada@corp.com'],
  ['Okta', { preferred_username: '104711@corp.com' }, '104711'],
  ['Google', {}, 'ada@corp.com'],
  ['Authentik', {}, 'ada'],
  ['Authentik', { preferred_username: 'a@corp.com' }, 'a@corp.com'],
  ['Authentik', { preferred_username: '104711' }, '104711'],
])('%s with %j logs in %s', async (provider, changes, name) => {
  expect(await logIn(provider, changes)).toEqual({
    result: '/first',
    name,
    endsSession: provider !== 'Google',
  })
})

test.each([
  ['Keycloak', { preferred_username: 'ada@corp.com' }, /not verified.*ada@corp.com/],
  ['Keycloak without the scope profile', {}, /invalid_scope/],
  ['Authentik', { email: 'ada@corp.com', groups: ['ada@corp.com'] }, /not verified/],
  ['Google', { email_verified: false }, /not verified.*ada@corp.com/],
  ['Google', { email: 'ada@elsewhere.com' }, /has: ada@elsewhere.com/],
  ['Entra', { groups: undefined, _claim_names: { groups: 'src1' } }, /too many groups/],
  ['Authentik', { groups: ['/sre', '<b>'] }, /ada is not.*\/sre.*&lt;b&gt;/],
  ['Okta', { aud: 'other' }, /aud/],
])('%s with %j is refused', async (provider, changes, why) => {
  expect(await logIn(provider, changes)).toMatchObject({
    result: expect.stringMatching(why),
    name: undefined,
  })
})

test.each([{ nameClaim: 'email' }, { groupsClaim: 'email' }, { nameClaim: 'mail' }])(
  'an address that Authentik has not verified is refused with %j',
  async (claims) => {
    expect(await logIn('Authentik', { email: 'ada@corp.com', mail: 'ada@corp.com' }, claims)).toMatchObject({
      result: expect.stringMatching(/not verified/),
      name: undefined,
    })
  },
)
