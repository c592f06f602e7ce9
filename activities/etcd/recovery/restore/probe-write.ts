import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { ActionError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'

export const probeWrite = defineAction({
  name: 'etcd.probe.write',
  title: 'write a key and read it back',
  doc: 'Verifies that the cluster serves writes and reads, for example after a restore. Writes a reserved key through each member, reads it back through every member, and removes it.',
  effect: 'change',
  needs: ['api'],
  unattended: true,
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    members: z
      .array(z.string())
      .default([])
      .describe('The members to write and read through; default: all members in the inventory'),
  }),
  output: z.strictObject({
    members: z.array(z.string()).describe('The members that accepted the write and returned the key'),
    revision: z.int().describe('The revision after the last write'),
  }),
  example: { cluster: 'demo' },
  run: async ({ cluster: name, members: asked }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const members = asked.length > 0 ? asked : Object.keys(cluster.members)
    const endpoints = members.map((member) =>
      context.cluster(name).endpoint(cluster.members[member] ?? member),
    )
    const options = { signal: context.signal }
    let revision = 0
    for (const [at, endpoint] of endpoints.entries()) {
      const value = `${context.run.key} ${members[at]}`
      ;({ revision } = await endpoint.put(key, Buffer.from(value), options))
      for (const [by, reader] of endpoints.entries()) {
        const read = await reader.key(key, 0, options)
        if (read && Buffer.from(read.value).toString() === value) continue
        throw new ActionError(
          `The key written through ${members[at]} could not be read through ${members[by]}: they belong to different clusters.`,
        )
      }
    }
    const [first] = endpoints
    await first?.remove(key, options)
    return { members, revision }
  },
})

/** The prefix `quorate/` is reserved for Quorate. */
const key = Buffer.from('quorate/probe')
