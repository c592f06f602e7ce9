import { isIP } from 'node:net'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { editHostFile, type FileEdit } from './host-file.ts'
import { withServers, checkInPlaceOf } from './haproxy-config.ts'
import { shadowed, withHosts } from './hosts-block.ts'
import { type ReachedMember, readMembers, serving } from './members.ts'
import { afterChange, forEachOf, notConfigured, outcome } from './outcome.ts'
import { type DependentFile, fileReplaceable, oneCluster } from './preconditions.ts'
import { findHostsFile } from './patroni-files.ts'
import { withTargets } from './prometheus-targets.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { bracketed } from '../../../../dsl/util/address.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { type AfterSteps, clientUrl } from '../../../../dsl/etcd/layout.ts'
import { withEtcdHosts } from '../patroni/config-file.ts'

/** Defines an action that writes the list of started members to files specified in the inventory. */
function listingMembers<File extends DependentFile, Found extends object = object>(
  filesOf: (after: AfterSteps, cluster: Cluster) => readonly File[],
  editOf: (
    file: File & Partial<Found>,
    members: readonly ReachedMember[],
    cluster: Cluster,
  ) => Omit<FileEdit, 'host' | 'path'>,
  /** Finds the file to edit, if the inventory can name a directory. */
  locate?: (file: DependentFile, context: ActionContext) => Promise<Found>,
) {
  const appliesTo = (cluster: Cluster) => filesOf(cluster.after, cluster).length > 0
  return {
    ...afterChange,
    timeoutMs: 120_000,
    appliesTo,
    preconditions: [
      oneCluster(appliesTo),
      fileReplaceable((cluster) => filesOf(cluster.after, cluster), locate),
    ],
    run: async (asked: { readonly cluster: string }, context: ActionContext) => {
      const cluster = clusterNamed(context.inventory, asked.cluster)
      const files = filesOf(cluster.after, cluster)
      if (files.length === 0) return notConfigured
      const members = (await readMembers(cluster, context)).filter(({ name }) => name !== '')
      return outcome(
        await forEachOf(files, async (listed) => {
          const found: Partial<Found> = (await locate?.(listed, context)) ?? {}
          const file = { ...listed, ...found }
          return editHostFile(context, { ...file, ...editOf(file, members, cluster) })
        }),
      )
    },
  }
}

export const haproxyBackends = defineAction({
  name: 'haproxy.backends',
  title: 'update the HAProxy backend servers',
  doc: 'Sets the servers of the backends listed under after.haproxy in the inventory to the current voting members, then reloads HAProxy. Existing servers keep their options, and a new server copies those of the first. The rest of the file is preserved. Validates the new file with `haproxy -c`, together with the other files that the running HAProxy uses. Saves the previous file next to the new one and restores it if the reload fails. Does nothing if the servers are up to date or the inventory lists no backend.',
  needs: ['api', 'host'],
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
  title: 'update members in the hosts files',
  doc: 'Writes the names and addresses of the current members to a marked block in the hosts files listed under after.hostsFile in the inventory. Omits members whose address is a hostname, because another service resolves that name. Preserves the rest of the file and saves the previous version next to it. Does nothing if the block is up to date or the inventory lists no file.',
  needs: ['api', 'host'],
  ...listingMembers(
    (after) => after.hostsFile.map((file) => ({ ...file, create: true })),
    (_file, members, { name: cluster }) => ({
      edit: (text) => {
        const named = members.filter(({ address }) => isIP(address) !== 0)
        const others = shadowed(text, cluster, named).map(({ name, address }) => `${name} at ${address}`)
        const note =
          others.length > 0 && `Other lines map members to different addresses. Remove ${others.join(', ')}.`
        return { ok: true, text: withHosts(text, cluster, named), note }
      },
    }),
  ),
})

export const prometheusTargets = defineAction({
  name: 'prometheus.targets',
  title: 'update the Prometheus targets',
  doc: 'Sets the Prometheus targets (file_sd) listed under after.prometheus in the inventory to the current members, including learners. Updates the group with the etcd_cluster label or, failing that, a group that lists a member; otherwise adds a new group. Preserves labels and other groups, and saves the previous file next to the new one. Prometheus picks up the change automatically. Files ending in .json are treated as JSON, all others as YAML. Does nothing if the targets are up to date or the inventory lists no file.',
  needs: ['api', 'host'],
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

const declaredPatroni = ({ after: { patroni = [] }, leftOut = [] }: Cluster) =>
  patroni.filter(({ host }) => !leftOut.includes(host)).map((file) => ({ ...file, hasSecrets: true }))

export const patroniHosts = defineAction({
  name: 'patroni.hosts',
  title: "update Patroni's etcd hosts",
  doc: 'Sets etcd3.hosts to the current voting members in the files listed under after.patroni in the inventory. In a directory, changes the file whose setting is in effect. Patroni reads this setting only when it starts, and is neither reloaded nor restarted. Preserves the rest of the file and saves the previous version next to it. Skips hosts that are under leftOut, and files that use a proxy or DNS discovery.',
  needs: ['api', 'host'],
  ...listingMembers(
    (_after, cluster) => declaredPatroni(cluster),
    ({ merge }, members, { etcd }) => {
      const urls = serving(members).map((member) => member.clientUrl)
      return { edit: (text) => withEtcdHosts(text, urls, Object.values(etcd).map(clientUrl), merge) }
    },
    findHostsFile,
  ),
})
