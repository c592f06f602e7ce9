import { z } from 'zod'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { clusterHistory, type PlacedCopy } from './copy.ts'
import { hasOwnWrites, type HistoryPoint, positionInHistory } from './place.ts'

const recorded = z.object({ history: clusterHistory })

/** Yields the outputs of the actions of the last inspections, newest first. Throws if the audit log cannot be read. */
export async function* readInspections({ context, cluster }: ClusterScope): AsyncIterable<unknown> {
  for (const key of (await context.runs?.latest(cluster.name, 'etcd-inspect')) ?? [])
    for (const { output } of (await context.runs?.actionsOf(key)) ?? []) yield output
}

/**
 * Returns the state that the last inspection found to be served. If that inspection reported an earlier state as lost,
 * returns that one instead. Throws if the audit log cannot be read.
 */
export async function readLastObservation(scope: ClusterScope): Promise<PlacedCopy | undefined> {
  for await (const output of readInspections(scope)) {
    const { served, copies = [] } = recorded.safeParse(output).data?.history ?? {}
    if (served?.at) return copies.find(({ kind }) => kind === 'observation') ?? served
  }
  return undefined
}

/**
 * Returns the observation if the cluster has gone back behind it within the timeline that began at `sinceMs`. One with
 * another cluster ID only counts while one of `others` has that ID, because a cluster may be built anew on purpose.
 */
export function lostObservation(
  last: PlacedCopy | undefined,
  served: HistoryPoint,
  sinceMs: number,
  others: readonly HistoryPoint[] = [],
) {
  if (!last || Date.parse(last.at) < sinceMs) return []
  if (![served, ...others].some(({ clusterId }) => clusterId === last.clusterId)) return []
  const place = positionInHistory(last, served)
  const copy: PlacedCopy = { ...last, kind: 'observation', host: '', path: '', keys: [], place, lost: true }
  return hasOwnWrites(copy) ? [copy] : []
}
