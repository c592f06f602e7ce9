import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { packageRoot } from '../../activities/common/package-root.ts'
import { readTextSync } from '../../activities/common/text-file.ts'
import { parseSchedules } from '../../client/schedule-file.ts'
import { replaceFile } from '../../disk/durable.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { messageOf, present } from '../../dsl/util/text.ts'
import { programOnPath } from '../../lab/programs/program.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { loadPolicy } from '../../worker/settings/policy.ts'
import { type Invocation, UsageError } from '../command.ts'
import { installRoot, readVariablesFile, settingsFileOf } from '../settings.ts'
import { answersFile, answersOf, readAnswers, readGivenFiles } from './answers.ts'
import { installBinary, isProvided, provideTemporal } from './binaries.ts'
import { writeFiles, makePrivate } from './files.ts'
import { writeValues } from './helm.ts'
import { copyInventory, setUpBackups } from './inventory-copy.ts'
import { programOutput, searchPath, writeOnce } from './machine.ts'
import { teamIn } from '../files/starter-policy.ts'
import { refuseRemoved, writePolicy } from './policy.ts'
import { connectAsAdministrator, requireUnused, setUpPostgres } from './postgres.ts'
import { setUpSchedules } from './schedules.ts'
import { isStartable, scheduler, servicesOf } from './services.ts'
import { requireRoom, startServices } from './systemd.ts'

export async function runInstall(invocation: Invocation): Promise<void> {
  const sentence = (error: unknown) => messageOf(error).replace(/\.?$/, '.')
  const prepared = await prepare(invocation).catch((error: unknown) => {
    throw new UsageError(`${sentence(error)} Nothing was changed.`)
  })
  const result = await apply(prepared).catch((cause: unknown) => {
    throw new Error(
      `The installation stopped: ${sentence(cause)}\nFix that and repeat the command. It keeps what is done.`,
      { cause },
    )
  })
  const { root, answers, services } = prepared
  const { origin } = new URL(answers.url)
  const next = present([
    result.values
      ? `Install the chart: ${argvText(['helm', 'upgrade', '--install', 'quorate', `${packageRoot()}/deploy/helm/quorate`, '-f', result.values])} --set guardsOtherClusters=true --set image=IMAGE`
      : 'Check the installation: quorate doctor',
    prepared.dump !== undefined &&
      'The audit log and the schedules are restored. Inspect the cluster of each interrupted run: quorate audit list --outcome open',
    `Open ${origin}. Your provider must allow the redirect URI ${origin}/login/callback.`,
    `Give each operator their directory in ${root}/operators, then delete its key.pem and tls.key here.`,
    ...services.map(
      (one) =>
        !isStartable(one, root) && `Fill in ${settingsFileOf(one.name, root)}, and repeat this command.`,
    ),
  ])
  const summary = { directory: root, url: origin, services: services.map(({ name }) => name), ...result }
  invocation.print(
    summary,
    [`The installation is in ${root}.`, ...next.map((line, at) => `${at + 1}. ${line}`)].join('\n'),
  )
}

/** Reads and checks everything that the installation needs, and changes nothing. */
async function prepare({ flags, terminal: { err: say } }: Invocation) {
  const [helm, inventory, ca, restore] = ['helm', 'inventory', 'ca', 'restore']
    .map((flag) => flags.text(flag))
    .map((path) => (path === undefined ? undefined : resolve(path)))
  const root = helm ?? installRoot
  if (!helm && (process.getuid?.() !== 0 || !existsSync('/run/systemd/system')))
    throw new UsageError('Run this as root on a host with systemd, or use --helm DIR.')
  const earlier = readAnswers(root)
  if (restore && !earlier)
    throw new UsageError(`--restore needs the files of the installation. Unpack them to ${root} first.`)
  const answers = answersOf(flags, root, earlier)
  const foreign = earlier
    ? undefined
    : ['policy.yaml', 'inventory.yaml', 'values.yaml'].find((name) => existsSync(`${root}/${name}`))
  if (foreign)
    throw new UsageError(`${root}/${foreign} is not from this command. Move it to another directory.`)
  const policy = existsSync(`${root}/policy.yaml`) ? await loadPolicy(`${root}/policy.yaml`) : undefined
  if (earlier && policy) refuseRemoved(root, teamIn(flags), earlier.team, policy)
  const given = readGivenFiles(flags)
  const services = servicesOf(answers)
  const programs = [
    'openssl',
    'psql',
    'temporal-sql-tool',
    ...(helm ? [] : ['nft', ...services.map(({ command }) => command[0])]),
  ]
  const missing = [...new Set(programs)].filter(
    (program) => programOnPath(program, searchPath) === undefined && !isProvided(program, helm !== undefined),
  )
  if (missing.length > 0)
    throw new UsageError(`Install ${missing.join(', ')} first. See \`quorate docs install\`.`)
  if (!helm) await requireRoom(services, earlier === undefined)
  const database = connectAsAdministrator(answers, root, ca)
  if (!earlier) requireUnused(database)
  const copies =
    inventory && !existsSync(`${root}/inventory.yaml`)
      ? await copyInventory(inventory, helm === undefined, say)
      : undefined
  if (!copies) await loadInventory(`${root}/inventory.yaml`)
  if (existsSync(settingsFileOf('console', root)))
    for (const [flag, file] of Object.entries({
      inventory: 'inventory.yaml',
      'client-secret-file': 'console/settings.env',
      ca: 'extra-ca.crt',
    }))
      if (flags.on(flag))
        say(`--${flag} does not replace an earlier value. Changes belong in ${root}/${file}.`)
  const dump = restore && `${restore}/audit.dump`
  if (dump) programOutput(['pg_restore', '--file=/dev/null', dump])
  const saved = restore === undefined ? undefined : parseSchedules(readTextSync(`${restore}/schedules.json`))
  return { root, earlier, answers, services, database, copies, dump, saved, say, ...given }
}

async function apply(prepared: Awaited<ReturnType<typeof prepare>>) {
  const { root, earlier, answers, services, database, copies, ca, say } = prepared
  const sqlTool = await provideTemporal(answers.target === 'helm', say)
  for (const [to, from] of copies?.binaries ?? []) installBinary(from, to)
  const stored = `${JSON.stringify(answers, null, 2)}\n`
  say(`Writing settings, keys and certificates to ${root} …`)
  writeOnce(answersFile(root), stored)
  makePrivate(root, ['authority', 'operators', ...[...services, scheduler].map(({ name }) => name)], say)
  for (const [name, content] of copies?.files ?? [])
    writeOnce(`${root}/${name}`, content, name.includes('/') ? 0o600 : 0o644)
  await setUpBackups(`${root}/inventory.yaml`, say)
  if (ca) writeOnce(`${root}/extra-ca.crt`, `${ca}\n`, 0o644)
  const { signers = {} } = writePolicy(root, answers, earlier)
  replaceFile(answersFile(root), stored, { mode: 0o600 })
  writeFiles(
    prepared,
    answers.team.operators.filter((name) => Object.hasOwn(signers, name)),
  )
  say('Setting up Postgres …')
  await setUpPostgres(database, [...services, scheduler], root, { sqlTool, dump: prepared.dump })
  if (answers.target === 'helm') return { values: writeValues(root, [...services, scheduler]) }
  startServices(services, say)
  return {
    schedules: await setUpSchedules(
      { ...readVariablesFile(settingsFileOf(scheduler.name)) },
      say,
      prepared.saved,
    ),
  }
}
