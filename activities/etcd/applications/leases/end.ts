import { z } from 'zod'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { ActionError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import type { Keyspace } from '../../access/client/keyspace.ts'
import { isTransient, repeatPatiently } from '../../access/client/repeat.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { newLease } from './replace.ts'
import { writeAll } from './rewrite.ts'

/** etcd cannot shorten a lease. Moving a key to a shorter one stores its value again, which counts against the quota. */
const mostMovedBytes = 8 * 2 ** 20

export const leasesEnd = defineAction({
  name: 'leases.end',
  title: 'deduct the outage from the restored leases',
  doc: 'Makes each lease from leases.replace end when its TTL has passed since the old cluster stopped. Revokes those that are due, and moves the keys of the others to shorter leases. Stops moving keys after 8 MiB; the remaining leases expire one TTL after the restored cluster started.',
  effect: 'change',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The restored cluster'),
    leases: z.array(newLease).describe('From leases.replace'),
    stoppedAt: z.iso.datetime().describe('A time at which the old cluster had stopped'),
  }),
  output: z.strictObject({ revoked: z.int().describe('Number of leases that were due') }),
  example: { cluster: 'demo', leases: [{ id: '7587', seconds: 30 }], stoppedAt: '2027-03-01T02:00:30Z' },
  timeoutMs: 10 * 60_000,
  run: async ({ cluster, leases, stoppedAt }, context) => {
    const [{ signal }, timeouts] = [context, timeoutsOf(clusterNamed(context.inventory, cluster))]
    let keyspace: Keyspace | undefined
    let [revoked, movedBytes] = [0, 0]
    // Without a keyspace, no member serves at the moment.
    const mayPass = (error: unknown) => (keyspace ? isTransient(error) : error instanceof ActionError)
    for (const { id, seconds } of leases) {
      // This is safe to repeat: it reads the keys again, and a lease that stays without keys expires.
      const end = async (isRepeated: boolean) => {
        if (isRepeated) keyspace = undefined
        keyspace ??= (await findHealthyEndpoint(context, cluster)).keyspace(signal)
        const left = Math.ceil(seconds - (Date.now() - Date.parse(stoppedAt)) / 1000)
        if (left <= 0) {
          await keyspace.revokeLease(id)
          revoked++
        } else if (movedBytes < mostMovedBytes) movedBytes += await shorten(keyspace, id, left)
      }
      await repeatPatiently(end, { timeouts, signal, mayPass })
    }
    return { revoked }
  },
})

/** Returns the size of the keys that it moved. A key that a client has written meanwhile is left alone. */
async function shorten(keyspace: Keyspace, id: string, seconds: number): Promise<number> {
  const read = await keyspace.getEach(await keyspace.leaseKeys(id))
  const keys = read.flatMap((one) => (one?.lease === id ? one : []))
  const bytes = keys.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
  if (bytes > mostMovedBytes) return bytes
  const lease = keys.length === 0 ? id : await keyspace.grantLease(seconds)
  await writeAll(
    keyspace,
    keys.map(({ key, value, modRevision }) => ({ key, value, lease, ifAt: modRevision })),
  )
  await keyspace.revokeLease(id)
  return bytes
}
