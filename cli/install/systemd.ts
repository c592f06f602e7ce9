import { chmodSync, existsSync, readFileSync, realpathSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname } from 'node:path'
import { sha256 } from '../../audit/record/chain.ts'
import { replaceFile } from '../../disk/durable.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { programOnPath } from '../../lab/programs/program.ts'
import { UsageError } from '../command.ts'
import { installRoot } from '../settings.ts'
import {
  filesBelow,
  fromTemplate,
  programOutput,
  searchPath,
  tryProgram,
  writeOnce,
  isHidden,
} from './machine.ts'
import { type InstalledService, isStartable } from './services.ts'

const unitFile = (name: string): string => `/etc/systemd/system/quorate-${name}.service`

/** Throws `UsageError` if the services could not run on this machine. */
export async function requireRoom(services: readonly InstalledService[], isNew: boolean): Promise<void> {
  const programs = [
    process.execPath,
    ...services.flatMap(({ command }) => programOnPath(command[0], searchPath) ?? []),
  ]
  const hidden = programs.map((path) => realpathSync(path)).find(isHidden)
  if (hidden) throw new UsageError(`Services cannot see ${hidden}. Install it below /usr or /opt.`)
  for (const { name, ports } of services) {
    const hasUnit = existsSync(unitFile(name))
    if (hasUnit && isNew)
      throw new UsageError(
        `${unitFile(name)} belongs to a manual installation, which keeps working. Use another host.`,
      )
    for (const port of hasUnit ? [] : ports)
      if (!(await isFree(port)))
        throw new UsageError(`Port ${port} is in use, and the ${name} service needs it.`)
  }
}

const isFree = (port: number) =>
  new Promise<boolean>((resolve) => {
    const server = createServer().once('error', () => resolve(false))
    server.listen(port, () => server.close(() => resolve(true)))
  })

/** Creates the users and units, and gives each user its files. Starts the services, or restarts those whose files changed. */
export function startServices(services: readonly InstalledService[], say: (line: string) => void): void {
  chmodSync(installRoot, 0o755)
  for (const name of ['authority', 'operators', 'scheduler'])
    programOutput(['chmod', '-R', 'go=', `${installRoot}/${name}`])
  writeOnce(`${installRoot}/firewall.nft`, fromTemplate('firewall.nft'), 0o644)
  services.forEach(setUpService)
  programOutput(['nft', '-f', `${installRoot}/firewall.nft`])
  programOutput(['systemctl', 'daemon-reload'])
  for (const { name } of services.filter((service) => isStartable(service, installRoot))) {
    const stamp = `${installRoot}/authority/${name}.started`
    const digest = sha256(
      Buffer.concat(filesBelow(`${installRoot}/${name}`).map((file) => readFileSync(file))),
    )
    const isChanged = orElse(() => readFileSync(stamp, 'utf8')) !== digest
    if (isChanged) say(`Starting quorate-${name} with its new files …`)
    programOutput(['systemctl', 'enable', `quorate-${name}`])
    programOutput(['systemctl', isChanged ? 'restart' : 'start', `quorate-${name}`])
    replaceFile(stamp, digest, { mode: 0o600 })
  }
}

function setUpService({ name, command: [program, ...words], unit = [] }: InstalledService): void {
  const [user, directory] = [`quorate-${name}`, `${installRoot}/${name}`]
  if (tryProgram(['id', user]).status !== 0)
    programOutput([
      'useradd',
      '--system',
      '--user-group',
      '--home-dir',
      `/var/lib/${user}`,
      '--shell',
      '/usr/sbin/nologin',
      user,
    ])
  programOutput(['chown', '-R', `${user}:`, directory])
  programOutput(['chmod', '-R', 'u=rwX,go=', directory])
  // Root reads the settings and writes to the directory, so the service must not be able to replace either.
  programOutput(['chown', 'root', directory, `${directory}/settings.env`])
  chmodSync(directory, 0o750)
  chmodSync(`${directory}/settings.env`, 0o640)
  const path = `${dirname(process.execPath)}:/usr/local/bin:/usr/sbin:/usr/bin:/bin`
  const command = [`"${programOnPath(program, searchPath)}"`, ...words].join(' ')
  writeOnce(
    unitFile(name),
    fromTemplate('unit', { service: name, path, command, more: unit.join('\n') }),
    0o644,
  )
}
