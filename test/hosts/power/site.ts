import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { unrecorded } from '../../../activities/engine/action/record.ts'
import { createEnvironment } from '../../../activities/environment.ts'
import { type HostsLabOptions, startHostsLab } from '../../../lab/hosts/lab.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'

export type SiteOptions = Omit<HostsLabOptions, 'directory' | 'keep'>

/** A hosts lab and the environment in which actions run on it. */
export type PowerSite = Awaited<ReturnType<typeof startSite>>

export async function startSite(options: SiteOptions) {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-power-'))
  const remove = () => rmSync(directory, { recursive: true, force: true })
  const lab = await startHostsLab({ ...options, directory: join(directory, 'lab') }).catch(
    (error: unknown) => {
      remove()
      throw error
    },
  )
  const environment = createEnvironment({
    loadInventory: () => loadInventory(lab.inventory),
    record: unrecorded,
    // This stands in for the audit log. The tests start one run at a time, so no other run is ever active.
    runs: {
      open: async () => [],
      idOf: async (key) => key,
      originOf: async () => undefined,
      latest: async () => [],
      actionsOf: async () => [],
    },
    ssh: { reconnectMs: 3000 },
  })
  return {
    lab,
    directory,
    environment,
    endpoints: lab.endpoints,
    ...(lab.tls && { tls: lab.tls }),
    async close() {
      await environment.close()
      await lab.stop()
      remove()
    },
  }
}
