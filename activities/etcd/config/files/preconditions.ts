import type { Precondition } from '../../../engine/action/action.ts'
import { no, unknown, yes } from '../../../common/answer.ts'
import { checkAsPrecondition } from '../../../common/answer-of.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { whyFailed } from '../../../host/ssh/remote-host.ts'
import { type ConfigAsked, discovers, noMembers, planConfig, planSettings } from './config-plan.ts'
import { keptManifest } from './manifest-place.ts'
import { type OnHost, etcdHost } from '../../access/host/etcd-host.ts'
import { askScript } from '../../access/host/ask.ts'

export const configWritable: Precondition<OnHost> = {
  name: 'config-writable',
  requires: 'The configuration file and its directory are writable, and their file system has free space.',
  inputs: ['cluster', 'host'],
  check: async ({ cluster, host }, context) => {
    const { remote, layout } = etcdHost({ cluster, host }, context)
    const { format, path } = layout.config
    const paths = format === 'manifest' ? [path, keptManifest(path)] : [path]
    const exited = await askScript(remote, writableScript, paths)
    if (exited.code === 0) return yes
    return exited.code === 3
      ? no(`The run needs to change ${path} on ${host}, but ${exited.stdout.trim()}. Fix this on the host.`)
      : unknown(`Could not determine whether ${path} on ${host} can be changed: ${whyFailed(exited)}.`)
  },
}

/** Checks that paths are writable. For root, free space includes the file system's reserved blocks. */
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
    "The host or the template host has a configuration file that the member's settings can be written to. Nothing else on the host conflicts with those settings.",
  inputs: ['cluster', 'member', 'host', 'from', 'saved', 'state', 'settings'],
  establishedBy: makeTheFile,
  check: (asked, context) => {
    // Use a placeholder: the members may not be known yet, and the member list does not affect this check.
    const settings = { ...asked.settings, 'initial-cluster': '' }
    const anyMembers = { ...asked, initialCluster: ',', settings }
    return checkAsPrecondition(() =>
      planConfig(clusterNamed(context.inventory, asked.cluster), anyMembers, context),
    )
  },
}

export const initialClusterGiven: Precondition<ConfigAsked> = {
  name: 'initial-cluster-given',
  requires: 'A new cluster has a member list or a discovery service.',
  inputs: ['host', 'state', 'initialCluster', 'settings'],
  check: async (asked) =>
    asked.state === 'new' && !asked.initialCluster && !discovers(asked) ? no(noMembers(asked.host)) : yes,
}

export const settingsChangeable: Precondition<OnHost & Pick<ConfigAsked, 'settings'>> = {
  name: 'config-editable',
  requires:
    'The host has a configuration file in which the settings can be changed. Nothing else on the host conflicts with those settings.',
  inputs: ['cluster', 'host', 'settings'],
  establishedBy: makeTheFile,
  check: (asked, context) =>
    checkAsPrecondition(() => planSettings(etcdHost(asked, context), asked.settings)),
}
