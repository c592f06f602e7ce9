/** The state of one cluster in a fleet. `checking`: its run is done and its health is being checked. */
export type FleetState = 'pending' | 'running' | 'waiting' | 'checking' | 'done' | 'failed'

export interface FleetCluster {
  readonly cluster: string
  readonly state: FleetState
}

/**
 * Returns the clusters whose runs start now. The first cluster, the canary, runs alone; then up to `atOnce` run at a
 * time. No run starts after a failure or while another is waiting for a decision, because the cause may affect all
 * clusters. With `keepGoing`, a failure stops nothing, and clusters run alone until one has succeeded.
 */
export function nextClusters(
  fleet: readonly FleetCluster[],
  atOnce: number,
  keepGoing = false,
): readonly string[] {
  const running = fleet.filter(isRunning).length
  const pending = fleet.filter(({ state }) => state === 'pending').map(({ cluster }) => cluster)
  if (fleet.some(({ state }) => (state === 'failed' && !keepGoing) || state === 'waiting')) return []
  if (fleet.every(({ state }) => state !== 'done')) return running === 0 ? pending.slice(0, 1) : []
  return pending.slice(0, Math.max(0, atOnce - running))
}

export const isRunning = ({ state }: Pick<FleetCluster, 'state'>): boolean =>
  state === 'running' || state === 'waiting' || state === 'checking'
