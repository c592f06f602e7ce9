import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { EtcdPool } from '../client/pool.ts'

/**
 * The context of the activities beside a run. They have connections of their own, so that they do not disturb its
 * steps.
 */
export interface MonitorContext {
  readonly pool: EtcdPool
  readonly signal: AbortSignal
  /** Reads the cluster from the current inventory. */
  clusterNow(): Promise<Cluster>
}
