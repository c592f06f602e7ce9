import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { tokenLogin } from '../console/login.ts'
import type { ConsoleParts } from '../console/visit.ts'
import { governs } from '../dsl/policy/policy.ts'
import { isLoopback } from '../dsl/util/address.ts'
import { loadPolicy } from '../worker/settings/policy.ts'
import { UsageError, setting } from './command.ts'
import { seeInventory } from './files/current-inventory.ts'
import { inventoryFile } from './files/inventory-file.ts'
import { cachedRunbooks, programsOf } from './files/runbook-files.ts'
import { positiveDurationOf } from './flag-values.ts'
import { keysOf, currentUser } from './identity.ts'
import { logoutsInFiles } from './logouts.ts'
import { makeDirectory, replaceFile } from '../disk/durable.ts'
import { loadActionSpecs } from './action-specs.ts'

/** Builds the console's file readers and login from the environment. */

export function consoleFiles(environment: NodeJS.ProcessEnv): ConsoleParts['files'] {
  const runbooks = cachedRunbooks(environment)
  return {
    programs: async () => programsOf(await runbooks()),
    actions: () => loadActionSpecs(environment),
    inventory: async () =>
      (await seeInventory(inventoryFile(undefined, environment), { environment })).inventory,
    policy: () => loadPolicy(setting(environment, 'QUORATE_POLICY')),
  }
}

const sessionMsOf = (environment: NodeJS.ProcessEnv): number =>
  positiveDurationOf('QUORATE_CONSOLE_SESSION', setting(environment, 'QUORATE_CONSOLE_SESSION') ?? '8h')

/** Sets up token login. The token is stored in `directory`, so that browsers stay logged in across restarts. */
export function loginByToken(environment: NodeJS.ProcessEnv, directory: string) {
  const file = join(directory, 'console.token')
  makeDirectory(directory, 0o700)
  if (!existsSync(file)) replaceFile(file, randomBytes(24).toString('base64url'), { mode: 0o600 })
  const token = readFileSync(file, 'utf8').trim()
  if (token.length < 20)
    throw new UsageError(`${file} does not contain a valid token. Delete it to generate a new one.`)
  const { key } = keysOf(environment)
  return {
    token,
    login: tokenLogin({ token, name: currentUser(environment), key, sessionMs: sessionMsOf(environment) }),
    logouts: logoutsInFiles(directory),
  }
}

/** Sets up OIDC login, or returns undefined if QUORATE_OIDC_ISSUER is not set. Throws `UsageError`. */
export async function loginByOidc(environment: NodeJS.ProcessEnv) {
  if (setting(environment, 'QUORATE_OIDC_ISSUER') === undefined) return undefined
  const required = (name: string): string => {
    const value = setting(environment, name)
    if (value === undefined)
      throw new UsageError(`OIDC login requires ${name}. See \`quorate docs console\`.`)
    return value
  }
  const secureUrl = (name: string): URL => {
    const url = URL.parse(required(name))
    if (url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname))) return url
    throw new UsageError(`${name} must start with https://, except on loopback.`)
  }
  const issuer = secureUrl('QUORATE_OIDC_ISSUER')
  const url = secureUrl('QUORATE_CONSOLE_URL')
  const clientId = required('QUORATE_OIDC_CLIENT_ID')
  if (url.pathname !== '/')
    throw new UsageError('QUORATE_CONSOLE_URL must not include a path. Give the console its own host name.')
  const policyFile = required('QUORATE_POLICY')
  const keyFile = required('QUORATE_KEY')
  const { key } = keysOf(environment)
  const policy = await loadPolicy(policyFile)
  const [signer] =
    Object.entries(policy?.signers ?? {}).find(([, one]) => one.key === key?.publicKey && one.roles) ?? []
  if (signer === undefined || !governs(policy) || policy.groups === undefined)
    throw new UsageError(
      `OIDC login requires rules under "allow" and the following lines in ${policyFile}, which the workers read:\nsigners:\n  console: { key: '${key?.publicKey}', roles: [ROLE] }\ngroups:\n  ROLE: [GROUP]`,
    )
  const { oidcLogin } = await import('../console/oidc.ts')
  const login = oidcLogin({
    url,
    issuer,
    clientId,
    clientSecret: setting(environment, 'QUORATE_OIDC_CLIENT_SECRET'),
    scopes: setting(environment, 'QUORATE_OIDC_SCOPES'),
    nameClaim: setting(environment, 'QUORATE_OIDC_NAME_CLAIM') ?? 'preferred_username',
    groupsClaim: setting(environment, 'QUORATE_OIDC_GROUPS_CLAIM') ?? 'groups',
    sessionMs: sessionMsOf(environment),
    keyFile,
    signer,
    policy: () => loadPolicy(policyFile),
  })
  return { login, url }
}
