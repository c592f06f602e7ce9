import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { findLogsElsewhere } from '../config/logs-elsewhere.ts'
import { readMember } from '../config/settings-on-host.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { replacements } from './known-flags.ts'
import { readEtcdProgram } from './programs.ts'
import { type RefusedSetting, findRefusedSettings } from '../config/refused-settings.ts'
import { versionDirectory } from './can-stage.ts'
import { canSwitch } from './switch.ts'
import { type EtcdHost, etcdHost, onHostInput } from '../host/etcd-host.ts'
import { problemsOf } from '../../common/problems.ts'
import { inspectMembers } from './members-now.ts'
import { variableOf } from '../settings/settings-text.ts'

export const binaryCheck = defineAction({
  name: 'etcd.binary.check',
  title: 'check that a version accepts the present settings',
  doc: "Checks on a host whether the staged etcd of a version accepts the settings of the host's etcd: those in its configuration and those of the running process. Reports each setting that it does not accept, with a replacement if one is known. Starts no member.",
  effect: 'read',
  subject: ['host', 'version'],
  input: onHostInput.extend({ version: z.string().describe('The version, staged on that host') }),
  output: z.strictObject({
    staged: z.boolean().describe('The version is on the host and runs there'),
    problems: z.array(z.string()).describe('The settings that it does not accept, one sentence each'),
  }),
  example: { cluster: 'demo', host: 'host-1', version: '3.7.3' },
  run: async (asked, context) => {
    const { staged, refused } = await checkSettings(etcdHost(asked, context), asked.version)
    return { staged, problems: refused }
  },
})

/** Inspects a cluster, and does `checkSettings` for each member that has a host. */
export async function checkMembers(context: ActionContext, cluster: string, wanted: string) {
  const seen = await inspectMembers(context, cluster)
  const members = await Promise.all(
    seen.members
      .filter(({ host }) => host !== '')
      .map(async ({ name, host, version }) => {
        const checked = await checkSettings(etcdHost({ cluster, host }, context), wanted)
        return { name, host, version, ...checked }
      }),
  )
  return { seen, members }
}

/**
 * Checks whether a host can be switched to a version, and whether that accepts its settings if it is staged. `refused` are
 * the obstacles, and `ignored` the settings that were renamed or dropped, one sentence each.
 */
async function checkSettings(host: EtcdHost, version: string) {
  const { name, remote, layout } = host
  const directory = versionDirectory(host, version)
  const staged = (await readEtcdProgram(remote, directory))?.version === version
  const [{ found = [], running = [] }, elsewhere, switchable] = await Promise.all([
    readMember(remote, layout),
    findLogsElsewhere([host]),
    canSwitch(host, version),
  ])
  const all = [...found, ...running].map(([flag, { value, way }]) => ({ flag, value, way }))
  const settings = [...new Map(all.map((setting) => [`${setting.flag}=${setting.value}`, setting])).values()]
  const tried = staged ? await findRefusedSettings(remote, `${directory}/etcd`, settings) : []
  const instead = await insteadOf(remote, `${directory}/etcd`, tried)
  const refused = tried.map(
    ({ flag, value, why, ignored }) =>
      !ignored &&
      `On ${name}, etcd ${version} does not accept --${flag}=${value}: ${why}. ${instead.get(flag) ?? 'Remove it from the configuration first.'}`,
  )
  const dropped = tried.filter(({ flag, ignored }) => ignored && !instead.has(flag))
  // Variables such as ETCD_VERSION have never been settings.
  const neverKnown =
    dropped.length > 0
      ? await findRefusedSettings(remote, `${layout.binDir}/etcd`, dropped).catch(() => dropped)
      : []
  const ignored = tried
    .filter((setting) => setting.ignored && !neverKnown.some(({ flag }) => flag === setting.flag))
    .map(
      ({ flag, value, way }) =>
        `On ${name}, etcd ${version} ignores ${way === 'variable' ? variableOf(flag) : flag}=${value} in the configuration. ${instead.get(flag) ?? 'Remove it after the upgrade.'}`,
    )
  return { staged, settings, refused: problemsOf(elsewhere, switchable, refused), ignored }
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
