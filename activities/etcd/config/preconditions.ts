import type { Precondition } from '../../engine/action/action.ts'
import { no, unknown, yes } from '../../common/answer.ts'
import { answerOf } from '../../common/answer-of.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { whyFailed } from '../../host/ssh/remote-host.ts'
import { type ConfigAsked, discovers, noMembers, planConfig, planSettings } from './config-plan.ts'
import { keptManifest } from './manifest-place.ts'
import { type OnHost, etcdHost } from '../host/etcd-host.ts'
import { askScript } from '../host/ask.ts'

export const configWritable: Precondition<OnHost> = {
  name: 'config-writable',
  requires: 'The configuration file and its directory can be written, and their file system has room.',
  inputs: ['cluster', 'host'],
  check: async ({ cluster, host }, context) => {
    const { remote, layout } = etcdHost({ cluster, host }, context)
    const { format, path } = layout.config
    const exited = await askScript(
      remote,
      writableScript,
      format === 'manifest' ? [path, keptManifest(path)] : [path],
    )
    if (exited.code === 0) return yes
    return exited.code === 3
      ? no(`The run must change ${path} on ${host}, and ${exited.stdout.trim()}. Correct that there.`)
      : unknown(`It is unknown whether ${path} on ${host} can be changed: ${whyFailed(exited)}.`)
  },
}

/** Root may use the blocks that a file system keeps from other users. */
const writableScript = String.raw`
free=%a; [ "$(id -u)" -ne 0 ] || free=%f
for path; do
  dir=$(dirname "$path")
  while [ ! -e "$dir" ]; do dir=$(dirname "$dir"); done
  [ -w "$dir" ] || { echo "$dir is read-only"; exit 3; }
  [ ! -f "$path" ] || [ -w "$path" ] || { echo "$path is read-only"; exit 3; }
  case $(stat -f -c "%b $free" "$dir" 2>/dev/null) in [1-9]*' '[01]) echo "the file system of $dir is full"; exit 3 ;; esac
done
exit 0
`

const makeTheFile = ['etcd.config.write', 'etcd.bootstrap.unit']

export const memberConfigurable: Precondition<OnHost & ConfigAsked> = {
  name: 'config-editable',
  requires:
    'The host or its model has a configuration in which the settings of the member can be written, and nothing else on the host contradicts them.',
  inputs: ['cluster', 'member', 'host', 'from', 'state', 'settings'],
  establishedBy: makeTheFile,
  check: (asked, context) => {
    // The members may be known only later, and the file can hold any list of them.
    const anyMembers = {
      ...asked,
      initialCluster: ',',
      settings: { ...asked.settings, 'initial-cluster': '' },
    }
    return answerOf(() => planConfig(clusterNamed(context.inventory, asked.cluster), anyMembers, context))
  },
}

export const initialClusterGiven: Precondition<ConfigAsked> = {
  name: 'initial-cluster-given',
  requires: 'A new cluster has a list of its members or a discovery service.',
  inputs: ['host', 'state', 'initialCluster', 'settings'],
  check: async (asked) =>
    asked.state === 'new' && !asked.initialCluster && !discovers(asked) ? no(noMembers(asked.host)) : yes,
}

export const settingsChangeable: Precondition<OnHost & Pick<ConfigAsked, 'settings'>> = {
  name: 'config-editable',
  requires:
    'The host has a configuration in which the settings can be changed, and nothing else on the host contradicts them.',
  inputs: ['cluster', 'host', 'settings'],
  establishedBy: makeTheFile,
  check: (asked, context) => answerOf(() => planSettings(etcdHost(asked, context), asked.settings)),
}
