import { resolve } from 'node:path'
import { readTextSync } from '../../activities/common/text-file.ts'
import type { AlertRules } from '../../dsl/alerts/rules.ts'
import { bareAddress, isLoopback } from '../../dsl/util/address.ts'
import { errorCodeOf, messageOf } from '../../dsl/util/text.ts'
import { loadActionSpecs } from '../action-specs.ts'
import { type Invocation, UsageError, setting } from '../command.ts'
import { withConnection } from '../connection.ts'
import { loadLocalRunbooks, programsOf } from '../files/runbook-files.ts'
import { untilInterrupted } from '../interrupt.ts'
import { startReceiver } from './receiver.ts'
import { sendAlerts } from '../../client/send-alerts.ts'
import { loadAlertRules } from '../../worker/alerts/alert-rules.ts'
import { ruleProblems, blockedRules } from './check-rules.ts'
import { workersHavePolicy } from '../policy-advice.ts'
import { invalidValue } from '../flag-values.ts'
import { loadPolicy } from '../../worker/settings/policy.ts'

/** Receives alerts until Ctrl-C. Throws `UsageError`. */
export async function serveAlerts(invocation: Invocation): Promise<void> {
  const { flags, terminal, environment, print } = invocation
  const address = flags.text('listen') ?? '127.0.0.1:8235'
  const [, host = '', port = ''] = /^(\[.+\]|[^:/]+):(\d{1,5})$/.exec(address) ?? []
  if (host === '' || Number(port) > 65_535)
    throw invalidValue('--listen', address, 'HOST:PORT, such as 127.0.0.1:8235')
  const token = tokenOf(environment)
  const log = (line: string): void => terminal.err(`${new Date().toISOString()} ${line}`)
  const rules = await keptRules(environment, log)
  return withConnection(invocation, async (connection) => {
    if (connection.keys?.().key === undefined && (await workersHavePolicy(connection)))
      log(
        'Warning: QUORATE_KEY is not set. A policy with "allow" and "unsigned: refuse" will reject these alerts.',
      )
    const receiver = await startReceiver({
      host: bareAddress(host),
      port: Number(port),
      token,
      rules,
      log,
      send: (target, some) => sendAlerts(connection, target, some),
    }).catch((error: unknown) => {
      throw new UsageError(
        `Cannot listen for alerts on ${address} (${errorCodeOf(error) || messageOf(error)}). Use --listen to choose a local address and a free port.`,
      )
    })
    print({ url: receiver.url }, `Send alerts to ${receiver.url}`)
    if (!isLoopback(new URL(receiver.url).hostname))
      terminal.err(
        'Warning: this address is reachable from other machines and does not use TLS. Anyone on the network path can read the token.',
      )
    await untilInterrupted()
    await receiver.close()
  })
}

function tokenOf(environment: NodeJS.ProcessEnv): string {
  const file = setting(environment, 'QUORATE_ALERTS_TOKEN_FILE')
  let token = setting(environment, 'QUORATE_ALERTS_TOKEN') ?? ''
  try {
    if (file !== undefined) token = readTextSync(file)
  } catch (error) {
    throw new UsageError(`Cannot read the file in QUORATE_ALERTS_TOKEN_FILE: ${messageOf(error)}.`)
  }
  if (/^[!-~]{16,}$/.test(token.trim())) return token.trim()
  throw new UsageError(
    'Set QUORATE_ALERTS_TOKEN or QUORATE_ALERTS_TOKEN_FILE to a token of at least 16 characters, without spaces. Generate one with `openssl rand -hex 32`.',
  )
}

/**
 * Returns a function that reloads the rules. Throws if the rules are invalid at startup. Later errors are logged, and
 * the last valid rules stay in effect.
 */
async function keptRules(
  environment: NodeJS.ProcessEnv,
  log: (line: string) => void,
): Promise<() => Promise<AlertRules>> {
  const named = setting(environment, 'QUORATE_ALERTS')
  let good: AlertRules | undefined
  const read = async (): Promise<AlertRules> => {
    const rules = await loadAlertRules(named && resolve(named))
    if (good && JSON.stringify(rules) === JSON.stringify(good)) return good
    const found = rules.rules.length === 0 ? [] : await loadLocalRunbooks(environment)
    const policy =
      rules.rules.length === 0 ? undefined : await loadPolicy(setting(environment, 'QUORATE_POLICY'))
    const problems = [
      ...ruleProblems(rules, programsOf(found), await loadActionSpecs(environment)),
      ...blockedRules(rules, policy),
    ]
    if (problems.length > 0) throw new UsageError(`${named} has errors.\n${problems.join('\n')}`)
    return (good = rules)
  }
  const first = await read()
  let failure = ''
  return () =>
    read().catch((error: unknown) => {
      if (failure !== messageOf(error)) log(`Keeping the previous rules. ${(failure = messageOf(error))}`)
      return good ?? first
    })
}
