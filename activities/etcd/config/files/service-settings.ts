import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { isClusterWide, isTlsSetting, peersUseTls } from './model-settings.ts'
import { valuesOf, type SettingValues, type FoundSettings } from '../formats/settings-text.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { attemptSettings } from './config-file.ts'
import { readRunningSettings } from './running-etcd.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** Returns the settings that the service manager adds to those in the host's configuration file. */
export async function readServiceSettings(
  host: RemoteHost,
  { service, config }: EtcdLayout,
): Promise<FoundSettings> {
  if (config.format === 'yaml') return new Map()
  const sources = serviceManager(service).settings?.(config) ?? []
  const found = await Promise.all(
    sources.map(async ({ format, command: argv }) =>
      attemptSettings(format, (await host.exec({ reads: true, argv, privileged: true })).stdout),
    ),
  )
  return new Map(found.flatMap((settings) => [...(settings ?? [])]))
}

/** Adds the service's TLS settings if the file has none. Some installers put them in a drop-in. */
export async function withServiceTls(
  host: RemoteHost,
  layout: EtcdLayout,
  written: SettingValues,
): Promise<SettingValues> {
  const has = (prefix: string) => written.has(`${prefix}cert-file`) || written.has(`${prefix}auto-tls`)
  const lacks = (layout.scheme === 'https' && !has('')) || (peersUseTls(layout, written) && !has('peer-'))
  if (!lacks) return written
  const found = [...(await readServiceSettings(host, layout))].filter(
    ([flag, { open }]) => isTlsSetting(flag) && !open,
  )
  return new Map([...valuesOf(new Map(found)), ...written])
}

/**
 * Returns the cluster-wide settings, including those that a member gets from elsewhere than its file, such as a drop-in or its command
 * line. They come from the running etcd or, if it is stopped, from its service.
 */
export async function readEffectiveSettings(host: RemoteHost, layout: EtcdLayout): Promise<SettingValues> {
  const [running, service] = await Promise.all([
    readRunningSettings(host, layout.dataDir),
    readServiceSettings(host, layout),
  ])
  const found = [...(running ?? service)].filter(([flag, { open }]) => isClusterWide(flag) && !open)
  return valuesOf(new Map(found))
}
