import { isIP } from 'node:net'
import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { editHostFile } from './edit.ts'
import { shadowed, withHosts } from './hosts-block.ts'
import { readMembers } from './members.ts'
import { afterChange, forEachOf, notConfigured, outcome } from './outcome.ts'
import { fileReplaceable, oneCluster } from './preconditions.ts'

export const hostsFile = defineAction({
  name: 'hosts.file',
  title: 'name the members in the hosts files',
  doc: 'Updates the hosts files in the inventory under after.hostsFile: a marked block has the names and addresses of the present members. Leaves out members that are reached by a name, because another service resolves that name. Does not change the rest of the file, and keeps the former file beside it. Does nothing if the block is right, or if the inventory names no file.',
  ...afterChange,
  timeoutMs: 120_000,
  preconditions: [
    oneCluster(({ after }) => after.hostsFile.length > 0),
    fileReplaceable(({ after }) => after.hostsFile.map((file) => ({ ...file, create: true }))),
  ],
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    if (cluster.after.hostsFile.length === 0) return notConfigured
    const members = (await readMembers(cluster, context)).filter(
      ({ name, address }) => name !== '' && isIP(address) !== 0,
    )
    const done = await forEachOf(cluster.after.hostsFile, async ({ host, path }) => {
      let note = ''
      const edit = (text: string) => {
        const others = shadowed(text, cluster.name, members)
        if (others.length > 0)
          note = `Other lines give members different addresses: remove ${others.map(({ name, address }) => `${name} at ${address}`).join(', ')}.`
        return { ok: true as const, text: withHosts(text, cluster.name, members) }
      }
      const change = await editHostFile(context, { host, path, edit, create: true })
      return { ...change, note: [change.note, note].filter(Boolean).join(' ') }
    })
    return outcome(done)
  },
})
