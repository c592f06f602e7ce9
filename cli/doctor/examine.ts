import { existsSync } from 'node:fs'
import { catalogue } from '../../activities/catalogue.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { policyWarnings } from '../../dsl/policy/policy-warnings.ts'
import { nearest } from '../../dsl/util/near.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { findDoubts } from '../../worker/inventory/doubts.ts'
import type { CurrentInventory } from '../../worker/inventory/kept.ts'
import { readChannels } from '../../worker/notifications/channels.ts'
import { loadAlertRules } from '../../worker/alerts/alert-rules.ts'
import { type Configuration, readConfiguration, settingNames } from '../../worker/settings/configuration.ts'
import { learnChannels, learnInventory, learnSettings } from '../../worker/settings/known-secrets.ts'
import { loadOwn } from '../../worker/runbooks/own-actions.ts'
import { ownRunbooks, readRunbooks } from '../../worker/runbooks/runbooks.ts'
import { serveOwn } from '../../worker/runbooks/serve-own.ts'
import { loadPolicy } from '../../worker/settings/policy.ts'
import { findBrokenHooks } from '../../worker/start/load-hooks.ts'
import { unknownName } from '../command.ts'
import { withConnection } from '../connection.ts'
import { seeInventory } from '../files/current-inventory.ts'
import {
  type DoctorCheck,
  doctorChecks,
  type DoctorFinding,
  findingsOf,
  seeMessageRemedy,
} from './finding.ts'
import { checkCallers, checkTrust } from './callers.ts'
import { checkBackups } from './backups.ts'
import { checkHosts } from './hosts.ts'
import { checkKeys } from './keys.ts'
import { checkNotifications } from './notices.ts'
import { checkPolicy, checkStarts } from './policy.ts'
import { checkAuditLog } from './record.ts'
import { checkTemporal, checkWorkers } from './temporal.ts'
import { findInvalidRunbooks, lintRemedy } from './runbooks.ts'
import { checkOpenRuns } from './runs.ts'
import { checkSchedules } from './schedules.ts'
import { checkServices } from './services.ts'
import { blockedRules } from '../alerts/check-rules.ts'

export interface Examination {
  /** A worker's environment variables. */
  readonly environment: NodeJS.ProcessEnv
  /** The hosts to log in to. Empty means all. */
  readonly hosts: readonly string[]
  /** The user who requested test notifications. If set, a test notification is sent to each channel. */
  readonly sender: string | undefined
  /** Receives the progress of a large inventory. */
  readonly say: (line: string) => void
}

const settings = findingsOf('settings')

/** Checks an installation. Every check that applies yields at least one finding. Throws `UsageError` for an unknown host. */
export async function examine(asked: Examination): Promise<readonly DoctorFinding[]> {
  const findings: DoctorFinding[] = []
  /** Turns an error into a finding, so that the other checks still run. */
  const tried = async <Value>(
    check: DoctorCheck,
    state: 'problem' | 'unknown',
    work: () => Value | Promise<Value>,
  ) => {
    try {
      return await work()
    } catch (error) {
      findings.push(findingsOf(check)[state](messageOf(error), seeMessageRemedy))
      return undefined
    }
  }
  const add = (check: DoctorCheck, work: () => Promise<readonly DoctorFinding[]>) =>
    tried(check, 'unknown', async () => findings.push(...(await work())))

  const { environment } = asked
  const configuration = await tried('settings', 'problem', () => readConfiguration(environment))
  if (configuration) {
    learnSettings(environment, configuration)
    const inventory = await tried('settings', 'problem', () =>
      readInventory(configuration, environment, findings),
    )
    findings.push(...misspeltSettings(environment))
    const hosts = inventory && chosenHosts(inventory, asked.hosts)
    await tried('settings', 'problem', async () => findings.push(...(await checkFiles(configuration))))
    const faults = await tried('settings', 'problem', async () =>
      findInvalidRunbooks(configuration.runbooks, actionsOf(configuration)),
    )
    for (const fault of faults?.values() ?? []) findings.push(settings.warning(fault, lintRemedy))
    const broken = await tried('settings', 'problem', async () => {
      const runbooks = [ownRunbooks(), ...configuration.runbooks.filter((path) => existsSync(path))]
      return inventory && findBrokenHooks(inventory, { runbooks, catalogue: actionsOf(configuration) })
    })
    for (const why of broken?.slice(0, 10) ?? [])
      findings.push(settings.problem(why, 'Fix the runbook, or "hooks" in the inventory.'))
    const channels = await tried('notices', 'problem', async () =>
      learnChannels(await readChannels(configuration.notify, process.cwd())),
    )
    // `checkFiles` has already reported an invalid policy.
    const rules = await loadPolicy(configuration.policy).then(
      (policy) => inventory && { policy, inventory },
      () => undefined,
    )
    if (rules)
      await add('policy', async () => {
        const runbooks = await readRunbooks([
          ownRunbooks(),
          ...configuration.runbooks.filter((path) => existsSync(path)),
        ])
        for (const text of blockedRules(await loadAlertRules(configuration.alerts), rules.policy))
          findings.push(findingsOf('policy').problem(text, 'Change the alert rule or the policy.'))
        findings.push(...checkTrust({ ...configuration, ...rules }))
        return checkPolicy(rules.policy, rules.inventory, {
          hasAlerts: configuration.alerts !== undefined,
          runbooks: runbooks.map(({ name }) => name),
        })
      })
    const withTemporal = async (connection: TemporalConnection): Promise<true> => {
      const found = await checkTemporal(connection)
      findings.push(...found)
      const usable = found.some(({ state }) => state === 'problem') ? undefined : connection
      if (usable) await add('workers', () => checkWorkers(usable))
      if (usable) await add('runs', async () => checkOpenRuns(usable, actionsOf(configuration)))
      if (usable) await add('schedules', () => checkSchedules(usable, faults))
      await add('record', () => checkAuditLog(configuration, usable))
      if (usable && rules) {
        await add('policy', () => checkCallers({ ...configuration, ...rules }, usable, environment))
        await add('policy', () => checkStarts(rules.policy, rules.inventory, usable, environment))
      }
      return true
    }
    const withServers = async (): Promise<void> => {
      if (await tried('temporal', 'problem', () => withConnection({ environment }, withTemporal))) return
      await add('record', () => checkAuditLog(configuration, undefined))
    }
    await Promise.all([
      withServers(),
      add('keys', () => checkKeys(environment, inventory, channels ?? {})),
      channels && add('notices', () => checkNotifications(channels, asked.sender)),
      inventory && hosts && add('hosts', () => checkHosts(inventory, hosts, asked.say)),
      inventory &&
        asked.hosts.length === 0 &&
        add('backups', () => checkBackups(inventory, configuration.stateDirectory, asked.say)),
    ])
  }
  await add('services', () => checkServices(environment))
  const all = doctorChecks.flatMap((check) => {
    const found = findings.filter((one) => one.check === check)
    return found.length > 0 || ['runs', 'schedules', 'services', 'backups'].includes(check)
      ? found
      : findingsOf(check).unknown('Could not run this check.', 'Fix the problems above first.')
  })
  return secrets.json(all)
}

async function readInventory(
  { inventory: file }: Configuration,
  environment: NodeJS.ProcessEnv,
  findings: DoctorFinding[],
): Promise<Inventory> {
  // An unreachable audit log is reported by its own check.
  const { inventory, ...kept } = await seeInventory(file, { environment })
  const { hosts, clusters } = inventory
  findings.push(
    settings.ok(
      `${file} is valid. Hosts: ${Object.keys(hosts).length}, clusters: ${Object.keys(clusters).length}.`,
    ),
  )
  const learnt = learnInventory(inventory)
  if ('current' in kept && kept.current) findings.push(...(await checkPending(file, kept.current)))
  return learnt
}

/** Recommends committing the stored changes only if the members confirm them. */
async function checkPending(file: string, current: CurrentInventory): Promise<readonly DoctorFinding[]> {
  if (current.pending.length === 0) return []
  const missing = `Changes made by runs but missing from ${file}: ${current.pending.length}.`
  const doubts = await findDoubts(current)
  if (doubts.length === 0)
    return [settings.warning(missing, 'Apply and commit the patch from `quorate inventory diff`.')]
  return doubts.map(({ isContradicted, message, remedy }) =>
    isContradicted ? settings.problem(message, remedy) : settings.warning(`${missing} ${message}`, remedy),
  )
}

function chosenHosts({ hosts }: Inventory, named: readonly string[]): readonly string[] {
  const names = Object.keys(hosts)
  const wrong = named.find((name) => !Object.hasOwn(hosts, name))
  if (wrong !== undefined) throw unknownName('host', wrong, names)
  return named.length === 0
    ? names.filter((name) => hosts[name]?.ssh.without !== 'none')
    : [...new Set(named)]
}

/** Warns about variables that resemble a known setting. Other unknown variables may be the user's own secrets. */
export function misspeltSettings(environment: NodeJS.ProcessEnv): readonly DoctorFinding[] {
  const short = (name: string): string => name.slice('QUORATE_'.length)
  const known = settingNames.filter((name) => name.startsWith('QUORATE_')).map(short)
  const given = Object.keys(environment)
    .filter((name) => /^QUORATE_(?!LAB$)/.test(name))
    .map(short)
  return given.flatMap((name) => {
    const meant = known.includes(name) ? undefined : nearest(name, known)
    return meant === undefined
      ? []
      : settings.warning(`QUORATE_${name} is not a known setting.`, `Did you mean QUORATE_${meant}?`)
  })
}

/** Returns the actions that a worker with these settings has. */
const actionsOf = ({ actions }: Configuration) => serveOwn(actions, catalogue)().actions

async function checkFiles({ policy, alerts, actions, runbooks }: Configuration) {
  await loadAlertRules(alerts)
  const own = loadOwn(actions, catalogue)
  return [
    ...runbooks
      .filter((path) => !existsSync(path))
      .map((path) => settings.problem(`${path} does not exist.`, 'Fix QUORATE_RUNBOOKS.')),
    ...own.problems.map((text) => settings.problem(text, lintRemedy)),
    ...[...own.warnings, ...policyWarnings(await loadPolicy(policy))].map((text) =>
      settings.warning(text, lintRemedy),
    ),
  ]
}
