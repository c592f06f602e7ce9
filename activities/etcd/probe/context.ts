import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { EtcdPool } from '../client/pool.ts'

/**
 * The context for activities that run alongside a run. These activities use their own connections so that they do not
 * interfere with the run's steps.
 */
export interface MonitorContext {
  readonly pool: EtcdPool
  readonly signal: AbortSignal
  /** Reads the cluster from the current inventory. */
  clusterNow(): Promise<Cluster>
}
