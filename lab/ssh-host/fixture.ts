import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import type { Host, Inventory } from '../../dsl/inventory/inventory.ts'
import { type HostProcessOptions, launchHost } from './launch.ts'
import { makeIdentity } from './host-key.ts'

export type HostsFixture = Awaited<ReturnType<typeof launchHosts>>

type HostsFixtureOptions = Pick<HostProcessOptions, 'path' | 'shell' | 'maxSessions'>

/** Starts the named lab hosts in a temporary directory and creates an inventory for them. For tests. */
export async function launchHosts(names: readonly string[], options: HostsFixtureOptions = {}) {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-hosts-'))
  const authorized = makeIdentity(join(dir, 'id_ed25519'), 'quorate-test')
  const home = (name: string): string => join(dir, name, 'home')
  const launched = await Promise.all(
    names.map(async (name) => {
      mkdirSync(join(home(name), '.ssh'), { recursive: true, mode: 0o700 })
      writeFileSync(join(home(name), '.ssh', 'authorized_keys'), authorized)
      return { name, process: await launchHost({ dir: join(dir, name), ...options }) }
    }),
  )
  const processes = Object.fromEntries(launched.map(({ name, process }) => [name, process]))
  const known = launched.map(({ process }) => `[127.0.0.1]:${process.port} ${process.publicKey}\n`)
  writeFileSync(join(dir, 'known_hosts'), known.join(''))
  const hosts = Object.fromEntries(
    launched.map(({ name, process }) => [name, inventoryHost(dir, name, home(name), process.port)]),
  )
  const inventory: Inventory = { file: 'inventory.yaml', hosts, clusters: {} }
  return {
    dir,
    home,
    processes,
    inventory,
    stop: async () => {
      await Promise.all(launched.map(({ process }) => process.stop()))
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

const inventoryHost = (dir: string, name: string, home: string, port: number): Host => ({
  name,
  address: '127.0.0.1',
  workDir: join(home, 'quorate'),
  ssh: {
    port,
    user: userInfo().username,
    identity: join(dir, 'id_ed25519'),
    knownHosts: join(dir, 'known_hosts'),
    sudo: false,
  },
})
