import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { settingsFound } from './config-file.ts'
import { isTlsSetting, peersUseTls } from './model-settings.ts'
import { type Found, valuesOf } from '../settings/settings-text.ts'

type Settings = ReadonlyMap<string, Found>

/**
 * Returns the settings that the service manager adds to those in the host's configuration file. They come from the
 * systemd unit with its drop-ins and environment files, or from `run` in a service directory.
 */
export async function readServiceSettings(
  host: RemoteHost,
  { service, config }: EtcdLayout,
): Promise<Settings> {
  if (config.format === 'yaml') return new Map()
  const printed = async (script: string, word: string) => {
    const argv = ['sh', '-c', script, 'sh', word, config.path]
    return (await host.exec({ reads: true, argv, privileged: true })).stdout
  }
  if (service.manager === 'supervise') return read('script', await printed(runScript, service.directory))
  if (service.manager !== 'systemd') return new Map()
  const [unit, variables] = await Promise.all([
    config.format === 'unit' ? '' : printed(unitScript, service.unit),
    printed(variablesScript, service.unit),
  ])
  return new Map([...read('unit', unit), ...read('environment', variables)])
}

/** Adds the TLS settings of the service to those of a file that lacks them. Some installers keep them in a drop-in. */
export async function withServiceTls(
  host: RemoteHost,
  layout: EtcdLayout,
  written: ReadonlyMap<string, string>,
): Promise<ReadonlyMap<string, string>> {
  const has = (prefix: string) => written.has(`${prefix}cert-file`) || written.has(`${prefix}auto-tls`)
  const lacks = (layout.scheme === 'https' && !has('')) || (peersUseTls(layout, written) && !has('peer-'))
  if (!lacks) return written
  const found = [...(await readServiceSettings(host, layout))].filter(
    ([flag, { open }]) => isTlsSetting(flag) && !open,
  )
  return new Map([...valuesOf(new Map(found)), ...written])
}

/** Returns no settings for a text that does not start etcd. */
function read(format: 'unit' | 'script' | 'environment', text: string): Settings {
  try {
    return settingsFound(format, text)
  } catch (error) {
    if (error instanceof ActionError) return new Map()
    throw error
  }
}

const unitScript = 'systemctl cat "$1" 2>/dev/null; exit 0'

const variablesScript = String.raw`
systemctl show --property=EnvironmentFiles "$1" 2>/dev/null |
  sed -n 's/^EnvironmentFiles=//; s/ (ignore_errors=[a-z]*)$//p' |
  while IFS= read -r file; do
    [ "$file" = "$2" ] || cat "$file" 2>/dev/null
    echo
  done
`

const runScript = '[ "$1/run" = "$2" ] || cat "$1/run" 2>/dev/null; exit 0'
