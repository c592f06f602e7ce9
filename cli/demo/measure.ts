import { createEtcdClient, type EtcdClient, type KeySpaceHash } from '../../lab/etcd-client.ts'
import type { StackLab } from '../stack/lab.ts'

export function labEndpoint(lab: StackLab, host: string): string {
  const { address, clientPort } = lab.host(host)
  return `${address}:${clientPort}`
}

/**
 * Reads the state of an idle cluster. `earlierRevision` is the revision before the move and defaults to the current
 * one. Throws if a member does not respond or does not catch up within ten seconds.
 */
export async function lookAt(members: readonly string[], moving: string, earlierRevision?: number) {
  const clients = new Map(members.map((endpoint) => [endpoint, createEtcdClient(endpoint)]))
  try {
    const client = clients.get(moving)
    if (client === undefined) throw new Error(`${moving} is not one of ${members.join(', ')}`)
    const [keys, member] = await Promise.all([client.count(), client.status()])
    return {
      /** The key count reported by the member being moved. */
      keys,
      /** The status of the member being moved. */
      member,
      /** Each member's hash of all keys, by endpoint. */
      hashes: await hashAll(clients, member.revision),
      /** Each member's hash of the data from before the move, by endpoint. */
      hashesThen: await hashAll(clients, earlierRevision ?? member.revision),
    }
  } finally {
    clients.forEach((client) => client.close())
  }
}

const CATCH_UP_WITHIN_MS = 10_000

async function hashAll(clients: ReadonlyMap<string, EtcdClient>, revision: number) {
  const hashes = [...clients].map(
    async ([endpoint, client]) => [endpoint, await hashAt(client, revision)] as const,
  )
  return Object.fromEntries(await Promise.all(hashes))
}

/** Retries until the member reaches the revision. Until then, etcd returns a "future revision" error. */
async function hashAt(client: EtcdClient, revision: number): Promise<KeySpaceHash> {
  const deadline = Date.now() + CATCH_UP_WITHIN_MS
  for (;;) {
    try {
      return await client.hash(revision)
    } catch (error) {
      const behind = error instanceof Error && error.message.includes('future revision')
      if (!behind || Date.now() > deadline) throw error
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
  }
}
