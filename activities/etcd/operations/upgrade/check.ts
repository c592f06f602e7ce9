import type { ActionContext } from '../../../engine/action/action.ts'
import { findLogsElsewhere } from '../../config/files/logs-elsewhere.ts'
import { readMember } from '../../config/files/settings-on-host.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { successorSettings } from '../../config/binaries/known-flags.ts'
import { readEtcdProgram } from '../../config/binaries/programs.ts'
import { type RefusedSetting, findRefusedSettings } from '../../config/files/refused-settings.ts'
import { versionDirectory } from '../../config/binaries/can-stage.ts'
import { canSwitch } from '../../config/binaries/switch.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { problemsOf } from '../../../common/problems.ts'
import { inspectMembers } from './members-now.ts'
import { variableOf } from '../../config/formats/settings-text.ts'
import type { MemberView } from '../../quorum/status/inspection.ts'

/** Inspects a cluster and runs `checkSettings` for each member that has a host. */
export async function checkMembers(context: ActionContext, cluster: string, wanted: string) {
  const seen = await inspectMembers(context, cluster)
  const check = async ({ name, host, version }: MemberView) => {
    const checked = await checkSettings(etcdHost({ cluster, host }, context), wanted)
    return { name, host, version, ...checked }
  }
  return { seen, members: await Promise.all(seen.members.filter(({ host }) => host !== '').map(check)) }
}

/**
 * Checks whether a host can be switched to a version. If the version is staged, also checks that its binary accepts the
 * host's settings. `refused` lists the blockers; `ignored` lists settings that were renamed or removed.
 */
export async function checkSettings(host: EtcdHost, version: string) {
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

/** Returns advice by flag: the new name of each rejected setting, if the binary accepts that name. */
async function insteadOf(
  host: RemoteHost,
  program: string,
  refused: readonly RefusedSetting[],
): Promise<ReadonlyMap<string, string>> {
  const options = refused.flatMap(({ flag, value }) => {
    const other = successorSettings(flag, value)
    return other ? [{ for: flag, ...other }] : []
  })
  if (options.length === 0) return new Map()
  const refusedOptions = await findRefusedSettings(host, program, options)
  const accepted = options.filter(
    ({ flag, value }) => !refusedOptions.some((one) => one.flag === flag && one.value === value),
  )
  return new Map(accepted.map((option) => [option.for, `Use --${option.flag}=${option.value} instead.`]))
}
