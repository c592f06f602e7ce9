import type { Client } from '@temporalio/client'
import type { Archive } from '../audit/record/archive.ts'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import type { WorkerAddress } from './configuration.ts'
import { keepChecking, readiness, type WorkerHealth } from './health.ts'
import { listen } from './listen.ts'
import type { WorkerLog } from './log.ts'

/** The parts of a worker that polls. */
export interface Watched {
  readonly client: Client
  readonly namespace: string
  readonly archive: () => Promise<Archive>
  readonly inventory: () => Promise<Inventory>
}

/** The pages at `QUORATE_LISTEN`. */
export interface Watching {
  readonly url: string
  /** Begins the checks, and resolves after the first ones. */
  polling(watched: Watched): Promise<void>
  stopping(): void
  close(): Promise<void>
}

/** Serves health and readiness, from before the worker connects. Throws `ConfigurationError`. */
export async function startWatching(address: WorkerAddress, log: WorkerLog): Promise<Watching> {
  const health: WorkerHealth = { phase: 'starting', works: new Map() }
  const end = new AbortController()
  const listener = await listen(
    address,
    new Map([
      ['/healthz', async () => ({ status: 200, text: 'ok\n' })],
      ['/readyz', async () => readiness(health)],
    ]),
  )
  return {
    url: listener.url,
    async polling({ client, namespace, archive, inventory }) {
      const checks = {
        temporal: () => client.workflowService.describeNamespace({ namespace }),
        record: async () => (await archive()).blob('0'.repeat(64)),
        inventory,
      }
      await keepChecking(health, checks, { log, signal: end.signal })
      health.phase = 'polling'
    },
    stopping: () => void (health.phase = 'stopping'),
    close() {
      end.abort()
      return listener.close()
    },
  }
}
