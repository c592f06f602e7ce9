import { z } from 'zod'
import { type Cluster, type EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { findLogsElsewhere } from '../config/logs-elsewhere.ts'
import { readMember } from '../config/settings-on-host.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { replacements } from './known-flags.ts'
import { readEtcdProgram } from './programs.ts'
import { type RefusedSetting, findRefusedSettings, type TriedSetting } from '../config/refused-settings.ts'
import { versionDirectory } from './can-stage.ts'
import { canSwitch } from './switch.ts'

export const binaryCheck = defineAction({
  name: 'etcd.binary.check',
  title: 'check that a version accepts the present settings',
  doc: "Checks on a host whether the staged etcd of a version accepts the settings of the host's etcd: those in its configuration and those of the running process. Reports each setting that it does not accept, with a replacement if one is known. Starts no member.",
  effect: 'read',
  subject: ['host', 'version'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    host: z.string().describe('The host'),
    version: z.string().describe('The version, staged on that host'),
  }),
  output: z.strictObject({
    staged: z.boolean().describe('The version is on the host and runs there'),
    problems: z.array(z.string()).describe('The settings that it does not accept, one sentence each'),
  }),
  example: { cluster: 'demo', host: 'host-1', version: '3.7.3' },
  run: async ({ cluster, host, version }, context) => {
    const { staged, problems } = await checkSettings(
      context,
      clusterNamed(context.inventory, cluster),
      host,
      version,
    )
    return { staged, problems: [...problems] }
  },
})

export interface SettingsCheck {
  readonly staged: boolean
  readonly settings: readonly TriedSetting[]
  readonly problems: readonly string[]
  /** Settings that this version ignores because their names have changed, one sentence each. */
  readonly warnings: readonly string[]
}

/** Checks whether a staged version accepts the settings of a host's etcd. Cannot check a version that is not staged. */
export async function checkSettings(
  context: ActionContext,
  cluster: Cluster,
  host: string,
  version: string,
): Promise<SettingsCheck> {
  const directory = versionDirectory(cluster, host, version)
  const remote = context.host(host)
  const staged = await readEtcdProgram(remote, directory)
  const [settings, elsewhere, switchable] = await Promise.all([
    readCheckedSettings(remote, layoutOn(cluster, host)),
    findLogsElsewhere(context, cluster, [host]),
    canSwitch(context, cluster, host, version),
  ])
  const obstacles = [...elsewhere, ...(switchable.is === 'yes' ? [] : [switchable.why])]
  if (staged?.version !== version) return { staged: false, settings, problems: obstacles, warnings: [] }
  const refused = await findRefusedSettings(remote, `${directory}/etcd`, settings)
  const instead = await insteadOf(remote, `${directory}/etcd`, refused)
  return {
    staged: true,
    settings,
    problems: [
      ...obstacles,
      ...refused
        .filter(({ ignored }) => !ignored)
        .map(
          ({ flag, value, why }) =>
            `On ${host}, etcd ${version} does not accept --${flag}=${value}: ${why}. ${instead.get(flag) ?? 'Remove it from the configuration first.'}`,
        ),
    ],
    warnings: refused.flatMap(({ flag, value, ignored }) => {
      const advice = instead.get(flag)
      if (!ignored || advice === undefined) return []
      return [`On ${host}, etcd ${version} ignores ${flag}=${value} in the configuration. ${advice}`]
    }),
  }
}

/** Returns the settings in a member's configuration file, and those of its running process. */
export async function readCheckedSettings(
  host: RemoteHost,
  layout: EtcdLayout,
): Promise<readonly TriedSetting[]> {
  const { found, running } = await readMember(host, layout)
  const all = [...(found ?? []), ...(running ?? [])].map(([flag, { value, way }]) => ({ flag, value, way }))
  return [...new Map(all.map((setting) => [`${setting.flag}=${setting.value}`, setting])).values()]
}

/** Returns advice by flag: the new name of a refused setting, if the program accepts it. */
async function insteadOf(
  host: RemoteHost,
  program: string,
  refused: readonly RefusedSetting[],
): Promise<ReadonlyMap<string, string>> {
  const options = refused.flatMap(({ flag, value }) => {
    const other = replacements(flag, value)
    return other ? [{ for: flag, ...other }] : []
  })
  if (options.length === 0) return new Map()
  const refusedOptions = await findRefusedSettings(host, program, options)
  return new Map(
    options
      .filter(
        (option) => !refusedOptions.some(({ flag, value }) => flag === option.flag && value === option.value),
      )
      .map((option) => [option.for, `Write --${option.flag}=${option.value} instead.`]),
  )
}
