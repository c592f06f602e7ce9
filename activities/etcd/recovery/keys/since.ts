import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { allKeys } from '../../access/client/keyspace.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { keyNames } from '../../access/client/key-names.ts'

export const keysSince = defineAction({
  name: 'keys.since',
  title: 'check for later writes',
  doc: 'Lists all keys of the running cluster without their values, and counts those that were created or changed after a revision.',
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    revision: z.int().min(0).describe('An earlier revision of the cluster with this ID'),
  }),
  output: z.strictObject({
    revision: z.int().describe('The current revision'),
    created: z.int().describe('The number of keys created after the given revision'),
    changed: z.int().describe('The number of older keys modified after the given revision'),
    older: z.int().describe('The number of keys that have existed continuously since the given revision'),
    names: z.array(z.string()).describe('The first 20 keys that were created or changed'),
  }),
  example: { cluster: 'demo', revision: 1200 },
  timeoutMs: 30 * 60_000,
  run: async ({ cluster, revision: since }, context) => {
    const keyspace = (await findHealthyEndpoint(context, cluster)).keyspace(context.signal)
    const { revision } = await keyspace.now()
    const counts = { created: 0, changed: 0, older: 0 }
    const first: { readonly key: Buffer }[] = []
    for await (const { key, createRevision, modRevision } of keyspace.list(allKeys, revision)) {
      counts[createRevision > since ? 'created' : 'older']++
      if (createRevision <= since && modRevision > since) counts.changed++
      if (modRevision > since && first.length < 20) first.push({ key })
    }
    return { revision, ...counts, names: keyNames(first) }
  },
})
