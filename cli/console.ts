import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ConsoleParts } from '../console/parts.ts'
import { type ConsoleLogin, tokenLogin } from '../console/login.ts'
import { governs } from '../dsl/policy/policy.ts'
import { isLoopback } from '../dsl/util/address.ts'
import { loadPolicy } from '../worker/settings/policy.ts'
import { UsageError } from './command.ts'
import { seeInventory } from './files/current-inventory.ts'
import { inventoryFile } from './files/inventory-file.ts'
import { cachedRunbooks } from './files/runbook-files.ts'
import { positiveDurationOf } from './flag-values.ts'
import { keysOf, whoAsks } from './identity.ts'
import { setting } from './setting.ts'

/** The files and the login of a console, from the settings. */

export function consoleFiles(environment: NodeJS.ProcessEnv): ConsoleParts['files'] {
  const runbooks = cachedRunbooks(environment)
  return {
    programs: async () =>
      new Map(
        (await runbooks()).flatMap(({ name, compiled }) => (compiled.ok ? [[name, compiled.value]] : [])),
      ),
    inventory: async () =>
      (await seeInventory(inventoryFile(undefined, environment), { environment })).inventory,
    policy: () => loadPolicy(setting(environment, 'QUORATE_POLICY')),
  }
}

const sessionMsOf = (environment: NodeJS.ProcessEnv): number =>
  positiveDurationOf('QUORATE_CONSOLE_SESSION', setting(environment, 'QUORATE_CONSOLE_SESSION') ?? '8h')

/** The token stays in the directory, so that a browser stays logged in after a restart. */
export function loginByToken(
  environment: NodeJS.ProcessEnv,
  directory: string,
): { readonly login: ConsoleLogin; readonly token: string } {
  const file = join(directory, 'console.token')
  mkdirSync(directory, { recursive: true })
  if (!existsSync(file)) writeFileSync(file, randomBytes(24).toString('base64url'), { mode: 0o600 })
  const token = readFileSync(file, 'utf8').trim()
  if (token.length < 20) throw new UsageError(`${file} has no token. Remove it, and a new one is made.`)
  const { key } = keysOf(environment)
  return {
    token,
    login: tokenLogin({ token, name: whoAsks(environment), key, sessionMs: sessionMsOf(environment) }),
  }
}

/** Undefined unless QUORATE_OIDC_ISSUER is set. Throws `UsageError`. */
export async function loginByOidc(
  environment: NodeJS.ProcessEnv,
): Promise<{ readonly login: ConsoleLogin; readonly url: URL } | undefined> {
  if (setting(environment, 'QUORATE_OIDC_ISSUER') === undefined) return undefined
  const required = (name: string): string => {
    const value = setting(environment, name)
    if (value === undefined) throw new UsageError(`A login needs ${name}. See \`quorate docs console\`.`)
    return value
  }
  const secureUrl = (name: string): URL => {
    const url = URL.parse(required(name))
    if (url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname))) return url
    throw new UsageError(`${name} must begin with https://, except on loopback.`)
  }
  const [issuer, url, clientId] = [
    secureUrl('QUORATE_OIDC_ISSUER'),
    secureUrl('QUORATE_CONSOLE_URL'),
    required('QUORATE_OIDC_CLIENT_ID'),
  ]
  if (url.pathname !== '/')
    throw new UsageError('QUORATE_CONSOLE_URL must have no path. Give the console a host name of its own.')
  const [policyFile, keyFile, { key }] = [
    required('QUORATE_POLICY'),
    required('QUORATE_KEY'),
    keysOf(environment),
  ]
  const policy = await loadPolicy(policyFile)
  const [signer] =
    Object.entries(policy?.signers ?? {}).find(([, one]) => one.key === key?.publicKey && one.roles) ?? []
  if (signer === undefined || !governs(policy) || policy.groups === undefined)
    throw new UsageError(
      `A login needs rules under "allow", and these lines in ${policyFile}, which the workers read:\nsigners:\n  console: { key: '${key?.publicKey}', roles: [ROLE] }\ngroups:\n  ROLE: [GROUP]`,
    )
  const { oidcLogin } = await import('../console/oidc.ts')
  const login = oidcLogin({
    url,
    issuer,
    clientId,
    clientSecret: setting(environment, 'QUORATE_OIDC_CLIENT_SECRET'),
    scopes: setting(environment, 'QUORATE_OIDC_SCOPES') ?? 'openid profile groups',
    nameClaim: setting(environment, 'QUORATE_OIDC_NAME_CLAIM') ?? 'preferred_username',
    groupsClaim: setting(environment, 'QUORATE_OIDC_GROUPS_CLAIM') ?? 'groups',
    sessionMs: sessionMsOf(environment),
    keyFile,
    signer,
    policy: () => loadPolicy(policyFile),
  })
  return { login, url }
}
