import { existsSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { stringify } from 'yaml'
import { replaceFile } from '../../disk/durable.ts'
import { readVariablesFile, settingsFileOf } from '../settings.ts'
import { filesBelow } from './machine.ts'
import { type InstalledService, isStartable } from './services.ts'

const encoded = (files: readonly string[]) =>
  Object.fromEntries(files.map((file) => [basename(file), readFileSync(file).toString('base64')]))

/** Collects the installation's files into the chart's values, without the keys of the CA and of the operators. */
export function writeValues(root: string, services: readonly InstalledService[]): string {
  const shared = ['inventory.yaml', 'policy.yaml', 'alerts.yaml', 'seal.pem.pub', 'extra-ca.crt'].map(
    (name) => `${root}/${name}`,
  )
  const entries = services
    .filter((service) => isStartable(service, root))
    .map(({ name, command, ports }) => [
      name,
      {
        command,
        ports,
        settings: readVariablesFile(settingsFileOf(name, root)),
        files: encoded(filesBelow(`${root}/${name}`)),
      },
    ])
  const installation = {
    shared: encoded(shared.filter((file) => existsSync(file))),
    services: Object.fromEntries(entries),
  }
  const head =
    '# Contains secrets. `quorate install` generates it again from this directory, so keep your own values elsewhere.\n'
  replaceFile(`${root}/values.yaml`, head + stringify({ installation }, { lineWidth: 0 }), { mode: 0o600 })
  return `${root}/values.yaml`
}
