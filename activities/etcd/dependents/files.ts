import { isIP } from 'node:net'
import type { AfterSteps, Cluster } from '../../../dsl/inventory/inventory.ts'
import { editHostFile, type FileEdit } from './edit.ts'
import { checkInPlaceOf } from './haproxy-check.ts'
import { withServers } from './haproxy-config.ts'
import { shadowed, withHosts } from './hosts-block.ts'
import { type ReachedMember, readMembers, serving } from './members.ts'
import { afterChange, forEachOf, notConfigured, outcome } from './outcome.ts'
import { type DependentFile, fileReplaceable, oneCluster } from './preconditions.ts'
import { withTargets } from './prometheus-targets.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { bracketed } from '../../../dsl/util/address.ts'
import { clusterNamed } from '../../common/look-up.ts'

/** Defines an action that writes the members that have started into some files of the inventory. */
function listingMembers<File extends DependentFile>(
  filesOf: (after: AfterSteps) => readonly File[],
  editOf: (
    file: File,
    members: readonly ReachedMember[],
    cluster: Cluster,
  ) => Omit<FileEdit, 'host' | 'path'>,
) {
  return {
    ...afterChange,
    timeoutMs: 120_000,
    preconditions: [
      oneCluster(({ after }) => filesOf(after).length > 0),
      fileReplaceable(({ after }) => filesOf(after)),
    ],
    run: async (asked: { readonly cluster: string }, context: ActionContext) => {
      const cluster = clusterNamed(context.inventory, asked.cluster)
      const files = filesOf(cluster.after)
      if (files.length === 0) return notConfigured
      const members = (await readMembers(cluster, context)).filter(({ name }) => name !== '')
      return outcome(
        await forEachOf(files, (file) =>
          editHostFile(context, { ...file, ...editOf(file, members, cluster) }),
        ),
      )
    },
  }
}

export const haproxyBackends = defineAction({
  name: 'haproxy.backends',
  title: "point HAProxy's back end at the members",
  doc: 'Updates the back ends in the inventory under after.haproxy, so that their servers are the present voting members, and reloads HAProxy. Servers keep their options; a new one gets those of the first. The rest of the file does not change. Checks the new file with `haproxy -c` together with the other files of the running HAProxy. Keeps the former file beside the new one, and restores it if the reload fails. Does nothing if the servers are right, or if the inventory names no back end.',
  ...listingMembers(
    ({ haproxy }) => haproxy,
    ({ path, backend }, members) => {
      const servers = serving(members).map(({ name, address, clientPort: port }) => ({ name, address, port }))
      return { edit: (text) => withServers(text, backend, servers), check: checkInPlaceOf(path) }
    },
  ),
})

export const hostsFile = defineAction({
  name: 'hosts.file',
  title: 'name the members in the hosts files',
  doc: 'Updates the hosts files in the inventory under after.hostsFile: a marked block has the names and addresses of the present members. Leaves out members that are reached by a name, because another service resolves that name. Does not change the rest of the file, and keeps the former file beside it. Does nothing if the block is right, or if the inventory names no file.',
  ...listingMembers(
    (after) => after.hostsFile.map((file) => ({ ...file, create: true })),
    (_file, members, { name: cluster }) => ({
      edit: (text) => {
        const named = members.filter(({ address }) => isIP(address) !== 0)
        const others = shadowed(text, cluster, named).map(({ name, address }) => `${name} at ${address}`)
        const note =
          others.length > 0 && `Other lines give members different addresses: remove ${others.join(', ')}.`
        return { ok: true, text: withHosts(text, cluster, named), note }
      },
    }),
  ),
})

export const prometheusTargets = defineAction({
  name: 'prometheus.targets',
  title: "list the members among Prometheus' targets",
  doc: 'Updates the Prometheus targets (file_sd) in the inventory under after.prometheus, so that they are the present members, learners included. Changes the group with the label etcd_cluster, else one that lists a member, else adds a new one. Does not change labels and other groups, and keeps the former file beside it. Prometheus loads the change by itself. Files ending in .json are JSON, all others YAML. Does nothing if the targets are right, or if the inventory names no file.',
  ...listingMembers(
    ({ prometheus }) => prometheus.map((file) => ({ ...file, create: true })),
    ({ path, port }, members, { name: cluster, etcd }) => {
      const at = ({ address, clientPort }: Pick<ReachedMember, 'address' | 'clientPort'>) =>
        `${bracketed(address)}:${port ?? clientPort}`
      const asked = { cluster, targets: members.map(at), formerTargets: Object.values(etcd).map(at) }
      return {
        edit: (text) => withTargets(text, path.endsWith('.json') ? 'json' : 'yaml', asked),
        hidden: true,
      }
    },
  ),
})
