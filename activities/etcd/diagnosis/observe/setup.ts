import { jobsDieOnLogout } from '../../../host/ssh/login-end.ts'
import { checkCertificateFiles } from '../../config/files/certificates.ts'
import { pathSeen, readMounts } from '../../config/files/mounts.ts'
import { readRunningSettings } from '../../config/files/running-etcd.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { binariesNeededBy, readHostFacts } from '../../access/host/facts.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { type SettingValues, valuesOf } from '../../config/formats/settings-text.ts'
import { clientUrl, peerUrl } from '../../../../dsl/etcd/layout.ts'

/** The host prerequisites of runs, other than a working etcd. */
export type HostSetup = Readonly<Awaited<ReturnType<typeof readSetup>>>

export async function readSetup(
  { name, remote, layout, cluster }: EtcdHost,
  settings: SettingValues | undefined,
) {
  const to = { name, layout }
  const [facts, running, mounts, jobsEnd, certificateProblems] = await Promise.all([
    readHostFacts(remote, layout),
    readRunningSettings(remote, layout.dataDir),
    readMounts(remote, layout),
    jobsDieOnLogout(remote),
    // Debian's package installs a file containing only comments. A member that moves here brings its own configuration.
    settings?.size
      ? checkCertificateFiles(cluster, { to, own: settings, from: to, model: settings }, () => remote)
      : [],
  ])
  const hasBinaries = serviceManager(layout.service).needsProgramsBrought !== true
  const missing = binariesNeededBy(facts.etcd).filter((binary) => hasBinaries && facts[binary] === undefined)
  return {
    hasBinaries,
    missingBinaries: missing.map((binary) => `${layout.binDir}/${binary}`),
    hasDataParent: facts.parent !== 'absent',
    isWorkDirWritable: facts.workDir === 'writable',
    /** True if the host kills jobs when the SSH connection closes. */
    jobsEnd,
    certificateProblems,
    configPath: layout.config.path,
    /** The unit may set some values, such as the name, while an environment file sets the rest. */
    config: settings && running ? new Map([...valuesOf(running), ...settings]) : settings,
    /** The settings that the inventory implies. */
    wanted: {
      'data-dir': pathSeen(mounts, layout.dataDir),
      'advertise-client-urls': clientUrl(layout),
      'initial-advertise-peer-urls': peerUrl(layout),
    },
  }
}
