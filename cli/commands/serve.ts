import { bareAddress, isLoopback, pageUrl } from '../../dsl/util/address.ts'
import { type Command, UsageError, setting } from '../command.ts'
import { withConnection } from '../connection.ts'
import { joinedUp, persistentStateDirectory } from '../home.ts'
import { recordFlag, withRecord } from '../record.ts'
import { listenError, portOf } from './audit/serve.ts'
import { trustFlags, readTrust } from './audit/verify.ts'
import { untilInterrupted } from '../interrupt.ts'

export const serve: Command = {
  name: 'serve',
  usage: '[--port N] [--host ADDRESS]',
  summary: 'serve the web console for clusters, forms, decisions and the audit log',
  details: `Requires a worker's settings for Temporal, the inventory, the runbooks, the policy and the audit log, but no SSH key.
Without login configured, it listens on localhost only, and anyone who opens the printed link acts as you. With QUORATE_OIDC_ISSUER,
users log in and the console signs on their behalf. See \`quorate docs console\` for the settings. \`quorate up\` starts its own console.`,
  flags: {
    port: { value: 'N', help: 'the port (default 8236); 0 picks a free port' },
    host: { value: 'ADDRESS', help: 'listen on this address instead of 127.0.0.1; requires OIDC login' },
    ...trustFlags,
    ...recordFlag,
  },
  async run(invocation) {
    const { flags, terminal, environment, print } = invocation
    const [port, host] = [portOf(flags, 8236), bareAddress(flags.text('host') ?? '127.0.0.1')]
    const { consoleFiles, loginByOidc, loginByToken } = await import('../console.ts')
    const oidc = await loginByOidc(environment)
    if (oidc === undefined && !isLoopback(host))
      throw new UsageError(
        `Cannot listen on ${host}: without login configured, the console listens only on loopback. Set QUORATE_OIDC_ISSUER (see \`quorate docs console\`).`,
      )
    const entry = oidc ?? loginByToken(environment, persistentStateDirectory(environment))
    const [files, verify] = [consoleFiles(environment), await readTrust(invocation)]
    // Load these now to report errors early and keep the first page fast.
    await Promise.all([files.inventory(), files.policy(), files.programs()])
    const { createConsole } = await import('../../console/console.ts')
    const { logoutsInTemporal } = await import('../logouts.ts')
    const { serveListener } = await import('../../audit/site/serve.ts')
    const base = setting(environment, 'QUORATE_TEMPORAL_UI')?.trim() ?? joinedUp(environment)?.uiUrl
    return withRecord(invocation, (store) =>
      withConnection({ environment }, async (connection) => {
        const ui = base === undefined ? {} : { ui: { base: pageUrl(base), namespace: connection.namespace } }
        const { login } = entry
        const log = terminal.err
        const logouts = 'token' in entry ? entry.logouts : logoutsInTemporal(connection, log)
        const listener = createConsole({ connection, store, files, verify, login, logouts, log, ...ui })
        const site = await serveListener(listener, port, host).catch((error: unknown) => {
          throw listenError(error, port)
        })
        const url = 'token' in entry ? `${site.url}?token=${entry.token}` : entry.url.href
        print({ url, listens: site.url }, `Console: ${url}`)
        await untilInterrupted()
        await site.close()
      }),
    )
  },
}
