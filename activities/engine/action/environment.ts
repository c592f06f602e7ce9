import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import { createEtcdPool, type EtcdPool, type OwnHosts } from '../../etcd/client/pool.ts'
import { type Allowed, allowedAddresses } from '../../common/http/allowed.ts'
import { createHttp, type SendHttp } from '../../common/http/client.ts'
import type { ClusterKind } from './kind.ts'
import { type RecordPort, redactedRecord } from './record.ts'
import { createHosts, type Hosts, type HostsOptions } from '../../host/ssh/hosts.ts'

/** The connections, the inventory and the record that all actions of a worker share. */
export interface Environment {
  /** Reads the inventory anew for every call, so that an edit applies at once. */
  inventory(): Promise<Inventory>
  /** Redacts secrets before it writes. */
  readonly record: RecordPort
  /** The time for retries when an event cannot be written. Default 10 s. */
  readonly recordWaitMs?: number | undefined
  /** Returns the connections to the hosts of an inventory. They are reused until the hosts change. */
  hosts(inventory: Inventory): Hosts
  readonly etcd: EtcdPool
  readonly http: SendHttp
  /** The kinds of clusters that users have described, by name. */
  readonly kinds: ReadonlyMap<string, ClusterKind>
  /** Closes all connections. */
  close(): Promise<void>
}

export interface EnvironmentOptions {
  /** Reads the inventory. Throws `InputError` if it is invalid. */
  readonly loadInventory: () => Promise<Inventory>
  readonly record: RecordPort
  readonly recordWaitMs?: number
  readonly ssh?: HostsOptions
  /** The addresses that HTTP requests may go to. */
  readonly http?: Allowed
  readonly kinds?: ReadonlyMap<string, ClusterKind>
}

/** Lets an etcd client ask members from their own hosts. While the inventory is invalid, the last valid one counts. */
export function ownHostsOf(environment: Pick<Environment, 'inventory' | 'hosts'>): OwnHosts {
  let last: Inventory | undefined
  return async (name) => {
    last = await environment.inventory().catch(() => last)
    return last && Object.hasOwn(last.hosts, name) ? environment.hosts(last).ownHost(name, last) : undefined
  }
}

export function createEnvironment(options: EnvironmentOptions): Environment {
  const { loadInventory, record, recordWaitMs, ssh = {}, http = allowedAddresses(undefined) } = options
  const pools = new Map<string, Hosts>()
  const hosts = (inventory: Inventory): Hosts => {
    const key = JSON.stringify(inventory.hosts)
    const pool = pools.get(key) ?? createHosts(inventory, ssh)
    pools.set(key, pool)
    return pool
  }
  const etcd = createEtcdPool(ownHostsOf({ inventory: loadInventory, hosts }))
  return {
    inventory: loadInventory,
    record: redactedRecord(record),
    recordWaitMs,
    hosts,
    etcd,
    http: createHttp(http),
    kinds: options.kinds ?? new Map(),
    async close() {
      etcd.close()
      await Promise.all([...pools.values()].map((pool) => pool.close()))
      pools.clear()
    },
  }
}
