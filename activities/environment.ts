import { createHash } from 'node:crypto'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import { cached } from '../dsl/util/cached.ts'
import { type Allowed, allowedAddresses } from './common/http/allowed.ts'
import { createHttp } from './common/http/client.ts'
import type { RecordedRuns, SharedInventory } from './engine/action/action.ts'
import type { ClusterKind } from './engine/action/kind.ts'
import { type RecordPort, redactedRecord } from './engine/action/record.ts'
import { type EtcdEnvironment, ownHostsOf } from './etcd/client/environment.ts'
import { createEtcdPool } from './etcd/client/pool.ts'
import { etcdSystem } from './etcd/plugin.ts'
import { createHosts, type Hosts, type HostsOptions } from './host/ssh/hosts.ts'

export interface EnvironmentOptions {
  /** Reads the inventory. Throws `InputError` if it is invalid. */
  readonly loadInventory: () => Promise<Inventory>
  readonly shared?: SharedInventory
  readonly runs?: RecordedRuns
  readonly record: RecordPort
  readonly recordWaitMs?: number
  readonly ssh?: HostsOptions
  /** The addresses that HTTP requests are allowed to reach. */
  readonly http?: Allowed
  readonly kinds?: ReadonlyMap<string, () => ClusterKind>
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

export function createEnvironment(options: EnvironmentOptions): EtcdEnvironment {
  const { loadInventory, record, recordWaitMs, ssh = {}, http = allowedAddresses(undefined) } = options
  const pools = new Map<string, Hosts>()
  const hosts = (inventory: Inventory): Hosts => {
    const key = poolKeyOf(inventory.hosts)
    const pool = pools.get(key) ?? createHosts(inventory, ssh)
    pools.set(key, pool)
    return pool
  }
  const etcd = createEtcdPool(ownHostsOf({ inventory: loadInventory, hosts }))
  return {
    inventory: loadInventory,
    shared: options.shared,
    runs: options.runs,
    record: redactedRecord(record),
    recordWaitMs,
    hosts,
    etcd,
    system: etcdSystem(etcd),
    http: createHttp(http),
    kinds: options.kinds ?? new Map(),
    async close() {
      etcd.close()
      await Promise.all([...pools.values()].map((pool) => pool.close()))
      pools.clear()
    },
  }
}
