import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { runDifferences } from './as-run.ts'
import { formatOf, naming, readConfig, settingsFound } from './config-file.ts'
import { whyLogElsewhere } from './log-place.ts'
import { findTlsPaths } from './mounts.ts'
import { readRunningSettings } from './running-etcd.ts'
import { withServiceTls } from './service-settings.ts'
import { valuesOf, type SettingValues, type FoundSettings } from '../formats/settings-text.ts'
import { systemdUnitOf } from '../../access/managers/systemd.ts'
import { problemsOf } from '../../../common/problems.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/**
 * Reads the settings in a host's file, with certificate and key paths converted to host paths. Returns `undefined` if
 * there is no file. Throws `ActionError` if the file cannot be read.
 */
export async function readSettings(host: RemoteHost, layout: EtcdLayout): Promise<SettingValues | undefined> {
  const settings = await readWrittenSettings(host, layout)
  return settings && findTlsPaths(host, layout, settings)
}

/** Reads the settings in a host's file and the TLS settings of its service, with all paths as etcd sees them. */
export async function readWrittenSettings(
  host: RemoteHost,
  layout: EtcdLayout,
): Promise<SettingValues | undefined> {
  const found = await readFound(host, layout, () => readRunningSettings(host, layout.dataDir))
  return found && withServiceTls(host, layout, valuesOf(found))
}

/**
 * Reads a member's settings from its file (`found`) and from the running etcd (`running`). Each is `undefined` if its
 * source does not exist. `differences` describes how the file, the running process and the inventory disagree.
 */
export async function readMember(host: RemoteHost, layout: EtcdLayout) {
  const running = await readRunningSettings(host, layout.dataDir)
  const found = await readFound(host, layout, () => Promise.resolve(running))
  const { format, path } = layout.config
  // A static pod manifest is also YAML, but it contains flags.
  const isOwnFile = format === 'yaml' && [...(found?.values() ?? [])].every(({ way }) => way === 'file')
  const compared = { host: host.name, path, format: isOwnFile ? 'yaml' : 'other' } as const
  const differences = found && running ? runDifferences({ ...compared, read: found, running }) : []
  const log = await whyLogElsewhere(host, layout, found && valuesOf(found))
  return { found, running, differences: problemsOf(differences, log) }
}

/**
 * Reads the file. Values that must be resolved on the host come from the running etcd, falling back to systemd's
 * specifiers.
 */
async function readFound(
  host: RemoteHost,
  layout: EtcdLayout,
  running: () => Promise<FoundSettings | undefined>,
): Promise<FoundSettings | undefined> {
  const text = await readConfig(host, layout)
  if (text === undefined) return undefined
  const read = (specifiers?: ReadonlyMap<string, string>) =>
    naming(host, layout, () => settingsFound(formatOf(layout, text), text, specifiers))
  const found = read()
  const open = [...found.values()].some((each) => each.open)
  if (!open) return found
  const known = (await running()) ?? read(await specifiersOn(host, layout))
  return new Map([...found].map(([flag, each]) => [flag, each.open ? { ...each, ...known.get(flag) } : each]))
}

/** Returns the values of systemd's specifiers on a host, such as `%H`. Source: systemd.unit(5), "Specifiers". */
async function specifiersOn(host: RemoteHost, { service }: EtcdLayout): Promise<ReadonlyMap<string, string>> {
  const argv = ['sh', '-c', 'uname -n; cat /etc/machine-id; uname -r']
  const { stdout } = await host.exec({ reads: true, argv })
  const [H = '', m = '', v = ''] = stdout.split('\n')
  const n = systemdUnitOf(service) ?? ''
  const N = n.replace(/\.\w+$/, '')
  const [p = '', i = ''] = N.split('@')
  const all = { H, l: H.replace(/\..*/, ''), m, v, n, N, p, i }
  return new Map(Object.entries(all).filter(([letter, value]) => value !== '' || letter === 'i'))
}
