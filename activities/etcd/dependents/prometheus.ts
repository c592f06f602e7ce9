import { bracketed } from '../../../dsl/util/address.ts'
import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { editHostFile } from './edit.ts'
import { readMembers } from './members.ts'
import { afterChange, forEachOf, notConfigured, outcome } from './outcome.ts'
import { fileReplaceable, oneCluster } from './preconditions.ts'
import { withTargets } from './prometheus-targets.ts'

export const prometheusTargets = defineAction({
  name: 'prometheus.targets',
  title: "list the members among Prometheus' targets",
  doc: 'Updates the Prometheus targets (file_sd) in the inventory under after.prometheus, so that they are the present members, learners included. Changes the group with the label etcd_cluster, else one that lists a member, else adds a new one. Does not change labels and other groups, and keeps the former file beside it. Prometheus loads the change by itself. Files ending in .json are JSON, all others YAML. Does nothing if the targets are right, or if the inventory names no file.',
  ...afterChange,
  timeoutMs: 120_000,
  preconditions: [
    oneCluster(({ after }) => after.prometheus.length > 0),
    fileReplaceable(({ after }) => after.prometheus.map((file) => ({ ...file, create: true }))),
  ],
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    if (cluster.after.prometheus.length === 0) return notConfigured
    const members = (await readMembers(cluster, context)).filter(({ name }) => name !== '')
    const done = await forEachOf(cluster.after.prometheus, async ({ host, path, port }) => {
      const at = (place: { readonly address: string; readonly clientPort: number }) =>
        `${bracketed(place.address)}:${port ?? place.clientPort}`
      const targets = members.map(at)
      const formerTargets = Object.values(cluster.etcd).map(at)
      const format = path.endsWith('.json') ? 'json' : 'yaml'
      const edit = (text: string) =>
        withTargets(text, format, { cluster: cluster.name, targets, formerTargets })
      return editHostFile(context, { host, path, edit, create: true, hidden: true })
    })
    return outcome(done)
  },
})
