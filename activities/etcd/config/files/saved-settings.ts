import { z } from 'zod'
import { attempt } from '../../../common/failure.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import type { SettingValues } from '../formats/settings-text.ts'
import { isClusterWide, isTlsSetting } from './model-settings.ts'
import { readEffectiveSettings } from './service-settings.ts'
import { readWrittenSettings } from './settings-on-host.ts'
import { readOwner } from '../../access/managers/owner.ts'

/** A member's settings, as stored with a backup. */
export const savedSettings = z.strictObject({
  host: z.string().describe('The host that they came from; "" if there are none'),
  address: z.string().describe('The address of that host'),
  settings: z.record(z.string(), z.string()).describe('The values by flag name'),
})

export type SavedSettings = z.output<typeof savedSettings>

export const noSavedSettings: SavedSettings = { host: '', address: '', settings: {} }

/** Half of what is read of a manifest. */
const mostBytes = 8192

/** Reads the settings that a member on a new host needs. Returns undefined if they cannot be read or are too large. */
export async function readSettingsToSave({
  name,
  remote,
  layout,
}: EtcdHost): Promise<SavedSettings | undefined> {
  const read = await attempt(async () => {
    const [written, elsewhere] = await Promise.all([
      readWrittenSettings(remote, layout),
      readEffectiveSettings(remote, layout),
    ])
    return written && harmlessSettings(new Map([...elsewhere, ...written]))
  })
  const settings = 'value' in read ? read.value : undefined
  if (!settings || Buffer.byteLength(JSON.stringify(settings)) > mostBytes) return undefined
  return { host: name, address: layout.address, settings }
}

/** Reads the user that etcd runs as, which nothing on an empty host may show. Returns undefined if it is unknown. */
export async function readOwnerToSave({ remote, layout }: EtcdHost): Promise<string | undefined> {
  const read = await attempt(() => readOwner(remote, layout))
  return ('value' in read && read.value) || undefined
}

/** Keeps only settings that are known to be harmless, because a manifest is not encrypted. Keys appear only as paths. */
export const harmlessSettings = (all: SettingValues): SavedSettings['settings'] =>
  Object.fromEntries(
    [...all].filter(([flag]) => isClusterWide(flag) || isTlsSetting(flag) || others.test(flag)),
  )

const others =
  /^(listen-[a-z-]+-urls|advertise-client-urls|log-level|log-format|metrics|max-wals|max-snapshots)$/

/** Returns the host that the settings came from, as far as it is still known. `to` stands in for the rest. */
export const savedHost = ({ host, address }: SavedSettings, to: EtcdHost): EtcdHost => ({
  ...to,
  name: host,
  layout: { ...(to.cluster.etcd[host] ?? to.layout), address },
})
