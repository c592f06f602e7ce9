import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { firstServingEndpoint } from '../../access/client/membership.ts'

export const keysCount = defineAction({
  name: 'etcd.keys.count',
  title: 'count the keys',
  doc: 'Counts all keys in a cluster, or those under a prefix, with a quorum read. Uses the current revision unless another is specified.',
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    prefix: z.string().default('').describe('Count only keys with this prefix; all keys by default'),
    revision: z
      .int()
      .min(0)
      .default(0)
      .describe('Count the keys at this revision; 0 for the current revision'),
  }),
  output: z.strictObject({
    keys: z.int().describe('The number of keys'),
    revision: z.int().describe('The revision at which they were counted'),
  }),
  example: { cluster: 'demo', prefix: '/registry/' },
  run: async ({ cluster: name, prefix, revision }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const options = { signal: context.signal }
    const endpoint = await firstServingEndpoint(
      context.cluster(name),
      Object.values(cluster.members),
      options,
    )
    const counted = await endpoint.count(Buffer.from(prefix), revision, options)
    return { keys: counted.keys, revision: revision || counted.revision }
  },
})
