import { createHash } from 'node:crypto'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import { cached } from '../dsl/util/cached.ts'
import { type Allowed, allowedAddresses } from './common/http/allowed.ts'
import { createHttp } from './common/http/client.ts'
import type { RecordedRuns, SharedInventory } from './engine/action/action.ts'
import { type RecordPort, redactedRecord } from './engine/action/record.ts'
import { createHosts, type Hosts, type HostsOptions } from './host/ssh/hosts.ts'
import { type Environment, mergePluginParts } from './engine/action/environment.ts'
import { plugins } from './plugins.ts'
import type { Plugin } from './engine/action/plugin.ts'
import { defaultKind } from '../dsl/systems.ts'
import { own } from '../dsl/util/json.ts'

export interface EnvironmentOptions {
  /** Reads the inventory. Throws `InputError` if it is invalid. */
  readonly loadInventory: () => Promise<Inventory>
  readonly shared?: SharedInventory
  readonly runs?: RecordedRuns
  /** The worker's state directory. Without it, no backup is stored or found on this machine. */
  readonly stateDirectory?: string | undefined
  readonly isWorkerTemporary?: boolean
  readonly record: RecordPort
  readonly recordWaitMs?: number
  readonly ssh?: HostsOptions
  /** The addresses that HTTP requests are allowed to reach. */
  readonly http?: Allowed
  readonly kinds?: Environment['kinds']
}

/** Inventories with identical host connection settings share a connection pool. */
const poolKeyOf = cached((hosts: Inventory['hosts']): string => {
  const logins = Object.values(hosts).map(({ name, address, ssh, workDir, timeouts }) => [
    name,
    address,
    ssh,
    workDir,
    timeouts,
  ])
  return createHash('sha256').update(JSON.stringify(logins)).digest('hex')
})

export function createEnvironment(options: EnvironmentOptions): Environment {
  const { loadInventory, record, recordWaitMs, ssh = {}, http = allowedAddresses(undefined) } = options
  const pools = new Map<string, Hosts>()
  const hosts = (inventory: Inventory): Hosts => {
    const key = poolKeyOf(inventory.hosts)
    const pool = pools.get(key) ?? createHosts(inventory, ssh)
    pools.set(key, pool)
    return pool
  }
  const connected = connectPlugins({ inventory: loadInventory, hosts })
  const builtIn = Object.entries(plugins).flatMap(([name, { kind }]) =>
    kind ? [[name, () => kind] as const] : [],
  )
  return {
    inventory: loadInventory,
    shared: options.shared,
    runs: options.runs,
    stateDirectory: options.stateDirectory,
    isWorkerTemporary: options.isWorkerTemporary,
    record: redactedRecord(record),
    recordWaitMs,
    hosts,
    ...connected,
    http: createHttp(http),
    kinds: () => new Map([...(options.kinds?.() ?? []), ...builtIn]),
    async close() {
      for (const one of connected.connections) one.close()
      await Promise.all([...pools.values()].map((pool) => pool.close()))
      pools.clear()
    },
  }
}

/** Returns new connections to the members, as fields of an environment. The caller closes them. */
export function connectPlugins(environment: Pick<Environment, 'inventory' | 'hosts'>) {
  const connections = Object.values(plugins).flatMap(({ connect }) => connect?.(environment) ?? [])
  return { ...mergePluginParts(connections.map(({ pools }) => pools)), connections }
}

/** Returns undefined for a kind that is defined in YAML. */
export const pluginOf = ({ kind = defaultKind }: { readonly kind?: string } = {}): Plugin | undefined =>
  own(plugins, kind)
