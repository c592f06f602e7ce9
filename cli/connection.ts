import { existsSync } from 'node:fs'
import { hostname, userInfo } from 'node:os'
import type { TemporalConnection } from '../client/connection.ts'
import type { DecideOptions } from '../client/decide.ts'
import { pageUrl } from '../dsl/util/address.ts'
import { personOf } from '../dsl/policy/person.ts'
import { type Invocation, UsageError } from './command.ts'
import { joinedUp, type Up } from './home.ts'
import { setting } from './setting.ts'

/** Connects to Temporal for one command. Uses the settings, else the server of a running `quorate up`. */
export async function withConnection<Answer>(
  { environment }: Pick<Invocation, 'environment'>,
  use: (connection: TemporalConnection) => Promise<Answer>,
): Promise<Answer> {
  const up = joinedUp(environment)
  // The Temporal client takes long to load, so it is loaded only for commands that need it.
  const { openConnection } = await import('../client/connection.ts')
  const connection = await openConnection({
    environment,
    identity: loginName(environment),
    ...uiOf(environment, up),
    ...(up !== undefined && { fallbackAddress: up.address, fallbackNamespace: up.namespace }),
  })
  try {
    return await use(connection)
  } finally {
    await connection.close()
  }
}

/** Returns `$QUORATE_TEMPORAL_UI`, else the UI of the running `quorate up`. */
function uiOf(environment: NodeJS.ProcessEnv, up: Up | undefined): { readonly uiUrl?: string } {
  const own = setting(environment, 'QUORATE_TEMPORAL_UI')
  if (own !== undefined) return { uiUrl: pageUrl(own.trim()) }
  return up === undefined ? {} : { uiUrl: up.uiUrl }
}

/** Returns the person for the record: `$QUORATE_BY`, else `USER@MACHINE`. */
export const whoAsks = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_BY') ?? loginName(environment)

/** Returns the option that signs decisions with the key in `$QUORATE_KEY`. Without this setting it is empty. */
export async function signing(environment: NodeJS.ProcessEnv): Promise<Pick<DecideOptions, 'sign'>> {
  const file = setting(environment, 'QUORATE_KEY')
  if (file === undefined) return {}
  if (!existsSync(file))
    throw new UsageError(`QUORATE_KEY is ${file}, which does not exist. \`quorate key\` creates it.`)
  const { openSigningKey } = await import('../client/signing.ts')
  return { sign: openSigningKey(file, signerName(environment)) }
}

/** Returns the name of the key in the policy: `$QUORATE_SIGNER`, else the name of the person. */
export const signerName = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_SIGNER') ?? personOf(whoAsks(environment)).replaceAll(/[^A-Za-z0-9._-]/g, '-')

/** Returns the login name, also under `sudo`. */
const loginName = ({ SUDO_USER: sudo }: NodeJS.ProcessEnv): string =>
  `${sudo ?? userInfo().username}@${hostname()}`
