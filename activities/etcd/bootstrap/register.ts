import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { no, yes } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { findServingEndpoint } from '../client/membership.ts'
import { clusterNamed } from '../../common/look-up.ts'

export const bootstrapRegister = defineAction({
  name: 'etcd.bootstrap.register',
  title: 'announce the new cluster to the discovery service',
  doc: 'Registers a new cluster in the etcd that is its discovery service, before the first member starts. Writes the number of members to /_etcd/registry/TOKEN/_config/size.',
  effect: 'change',
  subject: ['registry', 'cluster'],
  input: z.strictObject({
    registry: z.string().describe('The cluster in the inventory that is the discovery service'),
    cluster: z.string().describe('The cluster to create'),
    token: z
      .string()
      .regex(/^[0-9a-f]{32}$/)
      .describe('Its token'),
  }),
  output: z.strictObject({
    key: z.string().describe('The key that was written'),
    size: z.int().describe('The number of members'),
  }),
  example: { registry: 'infra', cluster: 'demo', token: '0123456789abcdef0123456789abcdef' },
  preconditions: [
    {
      name: 'token-unused',
      requires: 'The discovery service has a quorum, and does not know the token with another size.',
      inputs: ['registry', 'cluster', 'token'],
      check: async (asked, context) => {
        const { key, size, registered } = await readRegistration(asked, context)
        if (registered === undefined || registered === String(size)) return yes
        return no(
          `${asked.registry} has ${key} already, with the size ${registered} instead of ${size}: use a new token for each cluster.`,
        )
      },
    },
  ],
  run: async (asked, context) => {
    const { endpoint, key, size, registered } = await readRegistration(asked, context)
    const options = { signal: context.signal }
    if (registered === undefined) await endpoint.put(Buffer.from(key), Buffer.from(String(size)), options)
    const after = await endpoint.key(Buffer.from(key), 0, options)
    if (after === undefined)
      throw new ActionError(`${key} was written to ${asked.registry}, but cannot be read.`)
    return { key, size }
  },
})

async function readRegistration(
  { registry, cluster, token }: Readonly<Record<'registry' | 'cluster' | 'token', string>>,
  context: ActionContext,
) {
  const { members } = clusterNamed(context.inventory, registry)
  const size = Object.keys(clusterNamed(context.inventory, cluster).members).length
  const options = { signal: context.signal }
  const endpoint = await findServingEndpoint(context.cluster(registry), Object.values(members), options)
  const key = `/_etcd/registry/${token}/_config/size`
  const existing = await endpoint.key(Buffer.from(key), 0, options)
  return { endpoint, key, size, registered: existing && Buffer.from(existing.value).toString() }
}
