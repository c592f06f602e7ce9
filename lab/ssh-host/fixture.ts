import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import type { Host, Inventory } from '../../dsl/inventory/inventory.ts'
import { makeIdentity } from '../ssh-trust.ts'
import { type HostProcess, type HostProcessOptions, launchHost } from './launch.ts'

export interface HostsFixture {
  readonly dir: string
  readonly inventory: Inventory
  readonly processes: Readonly<Record<string, HostProcess>>
  readonly home: (name: string) => string
  stop(): Promise<void>
}

type HostsFixtureOptions = Pick<HostProcessOptions, 'path' | 'shell' | 'maxSessions'>

/** Starts the named lab hosts in a temporary directory and creates an inventory for them. For tests. */
export async function launchHosts(
  names: readonly string[],
  options: HostsFixtureOptions = {},
): Promise<HostsFixture> {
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
  return {
    dir,
    home,
    processes,
    inventory: { file: 'inventory.yaml', hosts, clusters: {} },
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
