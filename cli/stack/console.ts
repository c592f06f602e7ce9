import type { Archive } from '../../audit/record/archive.ts'
import { serveListener } from '../../audit/site/serve.ts'
import type { VerifyOptions } from '../../audit/verify/verify.ts'
import { createConsole } from '../../console/console.ts'
import type { Entrance } from '../../console/login.ts'
import { connectTo } from '../connect-to.ts'
import { consoleFiles } from '../console.ts'
import type { Up } from '../home.ts'
import { onlyServer } from './worker-process.ts'

interface StackConsole {
  readonly up: Pick<Up, 'address' | 'namespace' | 'uiUrl' | 'inventory' | 'state'>
  readonly port: number
  readonly store: Archive
  readonly entrance: Entrance
  readonly verify: VerifyOptions
  readonly environment: NodeJS.ProcessEnv
  readonly log: (line: string) => void
}

/** Serves the console for the local servers. */
export async function startConsole({
  up,
  port,
  store,
  entrance,
  verify,
  environment: given,
  log,
}: StackConsole) {
  const environment = {
    ...onlyServer(given, up.address),
    QUORATE_INVENTORY: up.inventory,
    QUORATE_STATE: up.state,
    QUORATE_TEMPORAL_UI: up.uiUrl,
  }
  const connection = await connectTo(environment, undefined)
  const ui = { base: up.uiUrl, namespace: up.namespace }
  const site = await serveListener(
    createConsole({ ...entrance, connection, store, verify, ui, log, files: consoleFiles(environment) }),
    port,
  )
  return { stop: () => site.close().then(() => connection.close()) }
}
