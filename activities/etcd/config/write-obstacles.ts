import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { attempt } from '../../common/failure.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { readConfig } from './config-file.ts'
import { editConfigText } from './config-plan.ts'
import { readMember } from './settings-on-host.ts'
import type { SettingChanges } from '../settings/settings-text.ts'
import { whyNotInYaml } from '../settings/yaml-places.ts'

/**
 * Returns the reasons why settings cannot be changed in a host's configuration, one sentence each. For example, the
 * running etcd does not use the file, or its version has no key for a setting.
 */
export async function writeObstacles(
  host: RemoteHost,
  layout: EtcdLayout,
  changes: SettingChanges,
  version?: string,
): Promise<readonly string[]> {
  const [{ differences }, text] = await Promise.all([readMember(host, layout), readConfig(host, layout)])
  if (text === undefined) return []
  const unread = Object.keys(changes).flatMap((flag) => {
    const why = layout.config.format === 'yaml' && changes[flag] !== null && whyNotInYaml(flag, version)
    return why ? [`${flag} cannot be set in ${layout.config.path} on ${host.name}: ${why}.`] : []
  })
  if (unread.length > 0) return [...differences, ...unread]
  const planned = await attempt(() => editConfigText(host, layout, { text }, changes))
  return 'why' in planned ? [...differences, planned.why] : differences
}
