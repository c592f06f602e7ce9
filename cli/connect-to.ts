import type { TemporalConnection } from '../client/connection.ts'
import { pageUrl } from '../dsl/util/address.ts'
import { setting } from './command.ts'
import type { Up } from './home.ts'
import { keysOf, loginName } from './identity.ts'
import { findOwnerKey } from '../client/owner-key.ts'

/** Connects to the configured Temporal server, or else to the one that `quorate up` started. */
export async function connectTo(
  environment: NodeJS.ProcessEnv,
  up: Up | undefined,
): Promise<TemporalConnection> {
  // The Temporal client is slow to load, so import it only when a command needs it.
  const { openConnection } = await import('../client/connection.ts')
  const consoleUrl = setting(environment, 'QUORATE_CONSOLE_URL') ?? up?.consoleUrl
  const uiUrl = setting(environment, 'QUORATE_TEMPORAL_UI')
  const connection = await openConnection({
    environment,
    consoleUrl: consoleUrl && pageUrl(consoleUrl.trim()),
    identity: loginName(environment),
    keys: () => ({
      ...keysOf(environment),
      owner: findOwnerKey(environment, up),
    }),
    uiUrl: uiUrl === undefined ? up?.uiUrl : pageUrl(uiUrl.trim()),
    fallback: up,
  })
  const readRequest = async (key: string) => {
    const { hasRecord, withRecord } = await import('./record.ts')
    if (!hasRecord({ environment })) return undefined
    const { readAdmittedRequest } = await import('../audit/record/admitted-request.ts')
    return withRecord({ environment }, (store) => readAdmittedRequest(store, key))
  }
  return { ...connection, readRequest }
}
