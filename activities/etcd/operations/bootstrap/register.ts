import { z } from 'zod'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'
import { findAnyServing } from '../upgrade/members-now.ts'

export const bootstrapRegister = defineAction({
  name: 'etcd.bootstrap.register',
  title: 'register the cluster with the discovery service',
  doc: 'Registers a new cluster with its etcd discovery service before the first member starts. Writes the number of members to /_etcd/registry/TOKEN/_config/size.',
  effect: 'change',
  needs: ['api'],
  names: { registry: 'cluster' },
  establishes: ['inventory-editable'],
  subject: ['registry', 'cluster'],
  input: z.strictObject({
    registry: z.string().describe('The inventory cluster that acts as the discovery service'),
    cluster: z.string().describe('The cluster to create'),
    token: z
      .string()
      .regex(/^[0-9a-f]{32}$/)
      .describe('The token of the new cluster'),
  }),
  output: z.strictObject({
    key: z.string().describe('The key that was written'),
    size: z.int().describe('The number of members'),
  }),
  example: { registry: 'infra', cluster: 'demo', token: '0123456789abcdef0123456789abcdef' },
  preconditions: [
    {
      name: 'token-unused',
      requires:
        'The discovery service has quorum, and the token is not already registered with a different cluster size.',
      inputs: ['registry', 'cluster', 'token'],
      check: unlessRefused(planRegistration),
    },
  ],
  run: async (asked, context) => {
    const { endpoint, key, size, isRegistered } = await planRegistration(asked, context)
    const options = { signal: context.signal }
    if (!isRegistered) await endpoint.put(Buffer.from(key), Buffer.from(String(size)), options)
    const after = await endpoint.key(Buffer.from(key), 0, options)
    if (after === undefined)
      throw new ActionError(`${key} was written to ${asked.registry}, but could not be read back.`)
    return { key, size }
  },
})

async function planRegistration(
  { registry, cluster, token }: Readonly<Record<'registry' | 'cluster' | 'token', string>>,
  context: ActionContext,
) {
  const size = Object.keys(clusterNamed(context.inventory, cluster).members).length
  const options = { signal: context.signal }
  const endpoint = await findAnyServing(context, registry)
  const key = `/_etcd/registry/${token}/_config/size`
  const existing = await endpoint.key(Buffer.from(key), 0, options)
  const registered = existing && Buffer.from(existing.value).toString()
  if (registered !== undefined && registered !== String(size))
    throw new RefusedError(
      `${registry} already has ${key}, with size ${registered} instead of ${size}. Use a new token for each cluster.`,
      { precondition: 'token-unused' },
    )
  return { endpoint, key, size, isRegistered: registered !== undefined }
}
