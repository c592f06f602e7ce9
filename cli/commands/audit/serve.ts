import { storeErrorCode } from '../../../audit/record/failure.ts'
import type { MaySee } from '../../../audit/site/site.ts'
import { canonicalName } from '../../../dsl/policy/person.ts'
import { incidentWorkflow } from '../../../dsl/program/incident.ts'
import { readRules } from '../../files/read-rules.ts'
import { bareAddress, isLoopback } from '../../../dsl/util/address.ts'
import { type Command, UsageError, type Flags } from '../../command.ts'
import { homeDirectory, readUp } from '../../home.ts'
import { untilInterrupted } from '../../interrupt.ts'
import { recordFlag, withRecord } from '../../record.ts'
import { trustFlags, readTrust } from './verify.ts'

export const serve: Command = {
  name: 'audit serve',
  usage: '[--port N] [--name NAME] [--user-header HEADER [--host ADDRESS]] [--key FILE] [--anchors FILE]',
  summary: 'serve the audit log over HTTP until Ctrl-C',
  details: `The pages are read-only. There is no authentication, so the server listens on localhost only. To share them, put an authenticating reverse
proxy in front and pass its host name as --name. With --user-header, each user sees only the runs
for which the policy grants them \`look\`.`,
  flags: {
    port: { value: 'N', help: 'the port (default 8234); 0 picks a free port' },
    host: {
      value: 'ADDRESS',
      help: 'listen on this address instead of 127.0.0.1; beyond loopback, requires --user-header',
    },
    name: { multiple: true, value: 'NAME', help: 'accept requests for this host name; can be repeated' },
    'user-header': {
      value: 'HEADER',
      help: 'the header in which the proxy passes the user name, such as X-Forwarded-User',
    },
    ...trustFlags,
    ...recordFlag,
  },
  async run(invocation) {
    const { flags, terminal, environment, print } = invocation
    const port = portOf(flags, 8234)
    const host = bareAddress(flags.text('host') ?? '127.0.0.1')
    const header = flags.text('user-header')?.toLowerCase()
    if (header === undefined && !isLoopback(host))
      throw new UsageError(
        `Cannot listen on ${host}: anyone who reaches that address could read the audit log. Remove --host, or put an authenticating proxy in front and pass --user-header. See "Keep the audit site on loopback" in CHANGELOG.md.`,
      )
    const verify = await readTrust(invocation)
    if (header !== undefined) await readViewer(environment, '')
    const up = readUp(homeDirectory(environment))
    return withRecord(invocation, async (store) => {
      const { serveSite } = await import('../../../audit/site/serve.ts')
      const site = await serveSite({
        store,
        port,
        host,
        verify,
        names: flags.texts('name'),
        log: terminal.err,
        ...(header !== undefined && {
          viewer: async ({ headers: { [header]: user } }) =>
            typeof user === 'string' && user !== '' ? readViewer(environment, user) : undefined,
        }),
        ...(up !== undefined && { ui: { base: up.uiUrl, namespace: up.namespace } }),
      }).catch((error: unknown) => {
        throw listenError(error, port)
      })
      print({ url: site.url }, `Audit log: ${site.url}`)
      if (!isLoopback(host))
        terminal.err(
          `Warning: anyone who reaches this address can name any user in ${header}. Let only the proxy reach it (see docs/how-to/deploy.md).`,
        )
      await untilInterrupted()
      await site.close()
    })
  },
}

/** Reads the policy on every request, so that a user who is removed from it loses access immediately. */
async function readViewer(environment: NodeJS.ProcessEnv, user: string): Promise<MaySee> {
  const { policy, inventory } = await readRules(environment)
  const { governs } = await import('../../../dsl/policy/policy.ts')
  const { inspection, permit, targetOf } = await import('../../../dsl/policy/permit.ts')
  if (!governs(policy))
    throw new UsageError('--user-header requires a policy with "allow" (see docs/how-to/permissions.md).')
  const person = canonicalName(user, policy.aliases)
  return ({ runbook, cluster }) => {
    const named = {
      runbook: runbook === incidentWorkflow ? inspection : runbook,
      clusters: cluster === '' ? [] : [cluster],
    }
    return permit(policy, { person, ability: 'look', target: targetOf(named, inventory) }, inventory).ok
  }
}

export function portOf(flags: Flags, preset: number): number {
  const port = Number(flags.text('port') ?? preset)
  if (Number.isInteger(port) && port >= 0 && port <= 65_535) return port
  throw new UsageError('--port must be a number from 0 to 65535.')
}

export function listenError(error: unknown, port: number): unknown {
  const code = storeErrorCode(error)
  if (code === 'EADDRINUSE')
    return new UsageError(
      `Port ${port} is in use. Choose another with --port, or use --port 0 to pick a free one.`,
    )
  if (code === 'EACCES') return new UsageError(`Port ${port} requires root. Choose a port above 1023.`)
  if (code === 'EADDRNOTAVAIL') return new UsageError('--host is not an address of this machine.')
  return error
}
