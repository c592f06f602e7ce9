import { existsSync } from 'node:fs'
import { catalogue } from '../../activities/catalogue.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { policyWarnings } from '../../dsl/policy/policy-warnings.ts'
import { nearest } from '../../dsl/util/near.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { readChannels } from '../../worker/notifications/channels.ts'
import { loadAlertRules } from '../../worker/alerts/alert-rules.ts'
import { type Configuration, readConfiguration, settingNames } from '../../worker/settings/configuration.ts'
import { learnChannels, learnInventory, learnSettings } from '../../worker/settings/known-secrets.ts'
import { loadOwn } from '../../worker/runbooks/own-actions.ts'
import { ownRunbooks, readRunbooks } from '../../worker/runbooks/runbooks.ts'
import { loadPolicy } from '../../worker/settings/policy.ts'
import { unknownName } from '../command.ts'
import { withConnection } from '../connection.ts'
import { seeInventory } from '../files/current-inventory.ts'
import { asSaid, type DoctorCheck, type DoctorFinding, findingsOf } from './finding.ts'
import { checkHosts } from './hosts.ts'
import { checkKeys } from './keys.ts'
import { checkNotices } from './notices.ts'
import { checkPolicy, checkStarts } from './policy.ts'
import { checkRecord } from './record.ts'
import { checkTemporal, checkWorkers } from './temporal.ts'

export interface Examination {
  /** The variables of a worker. */
  readonly environment: NodeJS.ProcessEnv
  /** The hosts to log in to. All if it is empty. */
  readonly hosts: readonly string[]
  /** Set if each channel is to get a test notice: the person who asks for it. */
  readonly sender: string | undefined
}

const order: readonly DoctorCheck[] = [
  'settings',
  'temporal',
  'workers',
  'record',
  'keys',
  'policy',
  'notices',
  'hosts',
]

const settings = findingsOf('settings')

/** Checks an installation. Each check has at least one finding. Throws `UsageError` for an unknown host. */
export async function examine(asked: Examination): Promise<readonly DoctorFinding[]> {
  const findings: DoctorFinding[] = []
  /** Makes a finding of an error, so that the other checks go on. */
  const tried = async <Value>(
    check: DoctorCheck,
    state: 'problem' | 'unknown',
    work: () => Value | Promise<Value>,
  ) => {
    try {
      return await work()
    } catch (error) {
      findings.push(findingsOf(check)[state](messageOf(error), asSaid))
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
    const channels = await tried('notices', 'problem', async () =>
      learnChannels(await readChannels(configuration.notify, process.cwd())),
    )
    // `checkFiles` has reported an invalid policy.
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
      await add('record', () => checkRecord(configuration, usable))
      if (usable && rules)
        await add('policy', () => checkStarts(rules.policy, rules.inventory, usable, environment))
      return true
    }
    const withServers = async (): Promise<void> => {
      if (await tried('temporal', 'problem', () => withConnection({ environment }, withTemporal))) return
      await add('record', () => checkRecord(configuration, undefined))
    }
    await Promise.all([
      withServers(),
      add('keys', () => checkKeys(environment, inventory, channels ?? {})),
      channels && add('notices', () => checkNotices(channels, asked.sender)),
      inventory && hosts && add('hosts', () => checkHosts(inventory, hosts)),
    ])
  }
  const all = order.flatMap((check) => {
    const found = findings.filter((one) => one.check === check)
    return found.length > 0
      ? found
      : findingsOf(check).unknown('This could not be checked.', 'Mend the problems above first.')
  })
  return secrets.json(all)
}

async function readInventory(
  { inventory: file }: Configuration,
  environment: NodeJS.ProcessEnv,
  findings: DoctorFinding[],
): Promise<Inventory> {
  // The check of the record reports one that does not answer.
  const { inventory, ...kept } = await seeInventory(file, { environment })
  const { hosts, clusters } = inventory
  findings.push(
    settings.ok(
      `${file} is valid. Hosts: ${Object.keys(hosts).length}, clusters: ${Object.keys(clusters).length}.`,
    ),
  )
  if ('pending' in kept && kept.pending.length > 0)
    findings.push(
      settings.warning(
        `Changes of runs that ${file} lacks: ${kept.pending.length}.`,
        'Commit what `quorate inventory diff` prints.',
      ),
    )
  return learnInventory(inventory)
}

function chosenHosts({ hosts }: Inventory, named: readonly string[]): readonly string[] {
  const names = Object.keys(hosts)
  const wrong = named.find((name) => !Object.hasOwn(hosts, name))
  if (wrong !== undefined) throw unknownName('host', wrong, names)
  return named.length === 0 ? names : [...new Set(named)]
}

/** A name that is far from every setting may be a secret of the user's. */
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
      : settings.warning(`QUORATE_${name} is no setting.`, `Did you mean QUORATE_${meant}?`)
  })
}

async function checkFiles({
  policy,
  alerts,
  actions,
  runbooks,
}: Configuration): Promise<readonly DoctorFinding[]> {
  await loadAlertRules(alerts)
  const own = await loadOwn(actions, catalogue)
  const lint = 'Correct the file. `quorate lint` checks it.'
  return [
    ...runbooks
      .filter((path) => !existsSync(path))
      .map((path) => settings.problem(`${path} does not exist.`, 'Correct QUORATE_RUNBOOKS.')),
    ...own.problems.map((text) => settings.problem(text, lint)),
    ...[...own.warnings, ...policyWarnings(await loadPolicy(policy))].map((text) =>
      settings.warning(text, lint),
    ),
  ]
}
