import type { Archive } from '../../audit/record/archive.ts'
import { serveListener } from '../../audit/site/serve.ts'
import type { SigningKey } from '../../client/signing.ts'
import { createConsole } from '../../console/console.ts'
import { connectTo } from '../connect-to.ts'
import { consoleFiles, loginByToken } from '../console.ts'
import type { Up } from '../home.ts'
import { onlyServer } from './worker-process.ts'

interface StackConsole {
  readonly up: Pick<Up, 'address' | 'namespace' | 'uiUrl' | 'inventory' | 'state'>
  readonly port: number
  readonly store: Archive
  readonly environment: NodeJS.ProcessEnv
  /** The key of the user who owns the `--local` servers. */
  readonly owner: SigningKey | undefined
  readonly log: (line: string) => void
}

/** Serves the console for the local servers. Returns its token and a function that stops it. */
export async function startConsole({ up, port, store, environment: given, owner, log }: StackConsole) {
  const environment = {
    ...onlyServer(given, up.address),
    QUORATE_INVENTORY: up.inventory,
    QUORATE_STATE: up.state,
    QUORATE_TEMPORAL_UI: up.uiUrl,
  }
  const { login, token } = loginByToken(environment, up.state)
  const connection = await connectTo(environment, undefined, owner)
  const ui = { base: up.uiUrl, namespace: up.namespace }
  const site = await serveListener(
    createConsole({ connection, store, login, ui, log, files: consoleFiles(environment) }),
    port,
  )
  return { token, stop: () => site.close().then(() => connection.close()) }
}
