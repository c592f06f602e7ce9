import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { editHostFile } from './edit.ts'
import { checkInPlaceOf } from './haproxy-check.ts'
import { withServers } from './haproxy-config.ts'
import { readMembers, serving } from './members.ts'
import { afterChange, forEachOf, notConfigured, outcome } from './outcome.ts'
import { fileReplaceable, oneCluster } from './preconditions.ts'

export const haproxyBackends = defineAction({
  name: 'haproxy.backends',
  title: "point HAProxy's back end at the members",
  doc: 'Updates the back ends in the inventory under after.haproxy, so that their servers are the present voting members, and reloads HAProxy. Servers keep their options; a new one gets those of the first. The rest of the file does not change. Checks the new file with `haproxy -c` together with the other files of the running HAProxy. Keeps the former file beside the new one, and restores it if the reload fails. Does nothing if the servers are right, or if the inventory names no back end.',
  ...afterChange,
  timeoutMs: 120_000,
  preconditions: [
    oneCluster(({ after }) => after.haproxy.length > 0),
    fileReplaceable(({ after }) => after.haproxy),
  ],
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    if (cluster.after.haproxy.length === 0) return notConfigured
    const servers = serving(await readMembers(cluster, context)).map((member) => ({
      name: member.name,
      address: member.address,
      port: member.clientPort,
    }))
    const done = await forEachOf(cluster.after.haproxy, async ({ host, path, backend, reload }) => {
      const edit = (text: string) => withServers(text, backend, servers)
      return editHostFile(context, { host, path, edit, check: checkInPlaceOf(path), reload })
    })
    return outcome(done)
  },
})
