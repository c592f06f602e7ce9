import { attempt } from '../../../common/failure.ts'
import { readConfig } from './config-file.ts'
import { asChanges, editConfigText } from './config-plan.ts'
import { readMember } from './settings-on-host.ts'
import { whyNotInYaml } from '../formats/yaml-places.ts'
import type { Changes } from '../formats/changes.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'

/**
 * Returns one message for each reason why settings cannot be changed in a host's configuration file. For example, the
 * running etcd may not use the file, or its version may have no YAML key for a setting.
 */
export async function writeObstacles(
  host: EtcdHost,
  settings: Changes,
  version?: string,
): Promise<readonly string[]> {
  const { name, remote, layout } = host
  const [{ differences }, text] = await Promise.all([readMember(remote, layout), readConfig(remote, layout)])
  if (text === undefined) return []
  const unread = Object.entries(settings).flatMap(([flag, value]) => {
    const why = layout.config.format === 'yaml' && value !== '' && whyNotInYaml(flag, version)
    return why ? [`${flag} cannot be set in ${layout.config.path} on ${name}: ${why}.`] : []
  })
  if (unread.length > 0) return [...differences, ...unread]
  const planned = await attempt(() => editConfigText(host, { text }, asChanges(settings)))
  return 'why' in planned ? [...differences, planned.why] : differences
}
