import { setTimeout as sleep } from 'node:timers/promises'
import type { Etcd3 } from 'etcd3'
import { openEtcd3 } from '../support/etcd3-requests.ts'

export interface ApplicationAccess {
  /** `HOST:PORT` of all members and of hosts that may get a member. */
  readonly endpoints: readonly string[]
  /** Stops the client. */
  readonly signal: AbortSignal
}

/**
 * Repeats `round` until the client is stopped, each time with the next endpoint. A failed request only ends its round.
 * Tests therefore wait for the client's progress, so that a client that always fails cannot pass.
 */
export async function repeatOnEndpoints(
  { endpoints, signal }: ApplicationAccess,
  first: number,
  round: (client: Etcd3) => Promise<void>,
): Promise<void> {
  const clients = endpoints.map((endpoint) => openEtcd3(`http://${endpoint}`, 2000))
  for (let turn = first; !signal.aborted; turn++) {
    const client = clients[turn % clients.length]
    if (client) await round(client).catch(() => undefined)
    await sleep(200)
  }
  for (const client of clients) client.close()
}
