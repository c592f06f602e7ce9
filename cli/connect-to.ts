import { hostname, userInfo } from 'node:os'
import type { TemporalConnection } from '../client/connection.ts'
import { pageUrl } from '../dsl/util/address.ts'
import type { Up } from './home.ts'
import { setting } from './setting.ts'

/** Connects with the settings, else to the server of `up`. */
export async function connectTo(
  environment: NodeJS.ProcessEnv,
  up: Up | undefined,
): Promise<TemporalConnection> {
  // The Temporal client takes long to load, so it is loaded only for commands that need it.
  const { openConnection } = await import('../client/connection.ts')
  return openConnection({
    environment,
    identity: loginName(environment),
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

/** Returns the login name, also under `sudo`. */
export const loginName = ({ SUDO_USER: sudo }: NodeJS.ProcessEnv): string =>
  `${sudo ?? userInfo().username}@${hostname()}`
