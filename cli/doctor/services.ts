import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import pg from 'pg'
import { schemaName } from '../../audit/record/postgres-schema.ts'
import { listed } from '../../dsl/util/near.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { setting } from '../command.ts'
import { answersFile, readAnswers } from '../install/answers.ts'
import { daysLeft, readCertificate, renewalDays } from '../install/certificates.ts'
import { filesBelow, programOutput, tryProgram } from '../install/machine.ts'
import { type InstalledService, isStartable, servicesOf } from '../install/services.ts'
import { installRoot, readVariablesFile, settingsFileOf } from '../settings.ts'
import { checkEntrances } from './entrances.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'

const { ok, warning, problem, unknown } = findingsOf('services')

const repeat = 'Run `quorate install` again.'

const propertyOf = (unit: string, name: string): string =>
  tryProgram(['systemctl', 'show', '--value', `--property=${name}`, unit]).stdout?.trim() ?? ''

/** Checks that the services on this machine are separated, and that their certificates last. */
export async function checkServices(environment: NodeJS.ProcessEnv): Promise<readonly DoctorFinding[]> {
  const own = checkCertificates([setting(environment, 'TEMPORAL_TLS_CLIENT_CERT_PATH') ?? []].flat())
  if (!existsSync(answersFile(installRoot))) return [...own, ...checkManualUnits()]
  const answers = process.getuid?.() === 0 ? readAnswers(installRoot) : undefined
  if (!answers)
    return [
      ...own,
      unknown('Only root can check the separation of the services.', 'Run `sudo quorate doctor`.'),
    ]
  const files = filesBelow(installRoot)
  const kept = files.filter((file) => /\/operators\/.*\/(key\.pem|tls\.key)$/.test(file))
  return [
    ...(await Promise.all(servicesOf(answers).map((service) => checkService(service, files)))).flat(),
    ...checkCertificates(files.filter((file) => /\/(tls|authority\/ca)\.crt$/.test(file))),
    ...(kept.length > 0
      ? [
          warning(
            `This host still has the private keys in ${listed([...new Set(kept.map(dirname))], 10)}.`,
            'Give each operator their directory, then delete its key.pem and tls.key.',
          ),
        ]
      : []),
    ...(await checkEntrances(answers)),
  ]
}

function checkManualUnits(): readonly DoctorFinding[] {
  const user = propertyOf('quorate-worker', 'User')
  const units =
    user === ''
      ? []
      : ['console', 'audit', 'alerts', 'chat@matrix', 'chat@slack'].map((name) => `quorate-${name}`)
  return units
    .filter((unit) => propertyOf(unit, 'ActiveState') === 'active' && propertyOf(unit, 'User') === user)
    .map((unit) =>
      warning(
        `${unit} runs as the worker's user, so it can read the SSH keys.`,
        'Give it a user of its own, as `quorate install` does.',
      ),
    )
}

async function checkService(
  service: InstalledService,
  files: readonly string[],
): Promise<readonly DoctorFinding[]> {
  const [unit, directory] = [`quorate-${service.name}`, `${installRoot}/${service.name}/`]
  if (!isStartable(service, installRoot))
    return [warning(`${unit} is not set up.`, `Fill in ${settingsFileOf(service.name)}. ${repeat}`)]
  if (propertyOf(unit, 'LoadState') !== 'loaded')
    return [problem(`The unit ${unit} is missing or masked.`, repeat)]
  const user = propertyOf(unit, 'User') || 'root'
  const passing = (test: string, some: readonly string[]) =>
    programOutput([
      'runuser',
      '-u',
      user,
      '--',
      'sh',
      '-c',
      `for file; do if [ ${test} "$file" ]; then echo "$file"; fi; done`,
      'sh',
      ...some,
    ])
      .split('\n')
      .filter(Boolean)
  const others = files.filter((file) => !file.startsWith(directory))
  const homes = [
    'authority',
    'operators',
    'scheduler',
    'worker',
    'console',
    'temporal',
    'ui',
    'proxy',
    'alerts',
    'chat',
  ]
  const readable = passing(
    '-r',
    others.filter(
      (file) => homes.some((name) => file.startsWith(`${installRoot}/${name}/`)) || holdsKey(file),
    ),
  )
  const writable = passing('-w', [installRoot, ...others])
  const unreadable = passing('! -r', [
    ...files.filter((file) => file.startsWith(directory)),
    `${installRoot}/policy.yaml`,
  ])
  // Source: systemd-analyze(1), "security".
  const exposure = Number(
    /exposure level for \S+: ([\d.]+)/.exec(tryProgram(['systemd-analyze', 'security', unit]).stdout)?.[1],
  )
  const findings = [
    propertyOf(unit, 'SubState') !== 'running' &&
      problem(`${unit} is not running.`, `See \`journalctl -u ${unit}\`. ${repeat}`),
    readable.length > 0 &&
      problem(
        `${unit} runs as ${user}, who can read ${listed(readable, 3)}.`,
        `Give it its own user, and keep each key in its service's directory. ${repeat} Replace exposed keys.`,
      ),
    writable.length > 0 &&
      problem(
        `${unit} runs as ${user}, who can change ${listed(writable, 3)}.`,
        'Allow only root to write there.',
      ),
    unreadable.length > 0 && problem(`${unit} cannot read ${listed(unreadable, 3)}.`, repeat),
    exposure > 4 &&
      problem(
        `${unit} has the exposure level ${exposure}, which is above 4.`,
        `See \`systemd-analyze security ${unit}\`.`,
      ),
    Number.isNaN(exposure) &&
      unknown(`The exposure of ${unit} is unknown.`, `Run \`systemd-analyze security ${unit}\`.`),
    await checkRole(service),
  ].filter((finding) => finding !== false)
  const access = service.audit === 'appends' ? 'can only append to' : 'cannot write'
  return findings.length > 0
    ? findings
    : [ok(`${unit} can read only its own keys, and ${access} the audit log. Exposure: ${exposure}.`)]
}

const holdsKey = (file: string): boolean =>
  statSync(file).size < 65_536 && /PRIVATE KEY-----|AGE-SECRET-KEY-/.test(readFileSync(file, 'utf8'))

async function checkRole({ name, audit }: InstalledService): Promise<DoctorFinding | false> {
  const { QUORATE_AUDIT: connectionString } = readVariablesFile(settingsFileOf(name))
  if (!connectionString) return false
  const client = new pg.Client({
    connectionString,
    connectionTimeoutMillis: 30_000,
    query_timeout: 30_000,
  }).on('error', () => undefined)
  const forbidden = `update, delete, truncate${audit === 'appends' ? '' : ', insert'}`
  try {
    await client.connect()
    const { rowCount } = await client.query(
      `select 1 from pg_class where relnamespace = $1::regnamespace and relkind = 'r' and has_table_privilege(oid, $2)`,
      [schemaName, forbidden],
    )
    return (
      rowCount !== 0 &&
      problem(
        `quorate-${name} can change the audit log as ${client.user}.`,
        `It must connect as quorate_${name}, without these privileges: ${forbidden}.`,
      )
    )
  } catch (error) {
    return problem(
      `quorate-${name} cannot use the audit log: ${messageOf(error)}`,
      `Check Postgres and ${settingsFileOf(name)}.`,
    )
  } finally {
    await client.end()
  }
}

const checkCertificates = (files: readonly string[]): readonly DoctorFinding[] =>
  files.flatMap((file) => {
    const certificate = readCertificate(file)
    const remedy = '`quorate install` renews the certificates that it issued. Replace others yourself.'
    if (certificate === undefined) return problem(`${file} is not a readable certificate.`, remedy)
    const days = daysLeft(certificate)
    if (days <= 0) return problem(`${file} has expired.`, remedy)
    return days > renewalDays ? [] : warning(`${file} expires on ${certificate.validTo}.`, remedy)
  })
