import type { TemporalConnection } from '../client/connection.ts'
import { pageUrl } from '../dsl/util/address.ts'
import type { Up } from './home.ts'
import { keysOf, loginName } from './identity.ts'
import type { SigningKey } from '../client/signing.ts'
import { setting } from './setting.ts'

/** Connects with the settings, else to the server of `up`. `owner` is the key of the servers of `--local`. */
export async function connectTo(
  environment: NodeJS.ProcessEnv,
  up: Up | undefined,
  owner?: SigningKey,
): Promise<TemporalConnection> {
  // The Temporal client takes long to load, so it is loaded only for commands that need it.
  const { openConnection } = await import('../client/connection.ts')
  const consoleUrl = setting(environment, 'QUORATE_CONSOLE_URL') ?? up?.consoleUrl
  return openConnection({
    environment,
    consoleUrl: consoleUrl && pageUrl(consoleUrl.trim()),
    identity: loginName(environment),
    keys: () => ({ ...keysOf(environment), owner }),
    ...uiOf(environment, up),
    ...(up !== undefined && { fallbackAddress: up.address, fallbackNamespace: up.namespace }),
  })
}

/** Returns `$QUORATE_TEMPORAL_UI`, else the UI of the running `quorate up`. */
function uiOf(environment: NodeJS.ProcessEnv, up: Up | undefined): { readonly uiUrl?: string } {
  const own = setting(environment, 'QUORATE_TEMPORAL_UI')
  if (own !== undefined) return { uiUrl: pageUrl(own.trim()) }
  return up === undefined ? {} : { uiUrl: up.uiUrl }
}
