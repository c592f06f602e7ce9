import { z } from 'zod'
import { collect, inOrder } from '../../../common/in-order.ts'
import { count } from '../client/answers.ts'
import type { Channel, ChannelCall } from '../client/channel.ts'
import { groupsOf, type Keyspace } from '../client/keyspace.ts'

export type GrantedLeases = ReadonlyMap<string, number | undefined>

const renewals = z.array(z.object({ ID: z.string(), TTL: count }))

/**
 * Reads the TTLs of a temporary etcd's leases by renewing them, because only renewals can share a request. etcd answers
 * with the granted TTL, or with 0 if it doubts its leadership (`LeaseRenew` in etcdserver/v3_server.go).
 */
export async function readGrantedLeases(
  channel: Channel,
  keyspace: Keyspace,
  options: ChannelCall,
): Promise<GrantedLeases> {
  const granted = new Map<string, number | undefined>()
  const read = async (ids: readonly string[]) => {
    const answers = await channel.call(
      'LeaseKeepAlive',
      ids.map((ID) => ({ ID })),
      options,
    )
    const renewed = new Map(renewals.parse(answers).map(({ ID, TTL }) => [ID, TTL]))
    for (const id of ids) granted.set(id, renewed.get(id) || (await keyspace.leaseSeconds(id)))
  }
  await collect(inOrder(groupsOf(await keyspace.leases()), 16, read))
  return granted
}
