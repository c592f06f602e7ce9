import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import { attempt } from '../../../common/failure.ts'
import type { Keyspace } from '../../access/client/keyspace.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { findServingEndpoint } from '../../quorum/status/serving-endpoint.ts'
import type { Backups } from './store.ts'
import { type TimelineRecord, timelineRecord } from './timeline.ts'

/** Another program restores an exported snapshot at an unknown time. This key in the data says where it came from. */
export const exportKey = Buffer.from('quorate/export')

const exportMarker = timelineRecord
  .pick({ cluster: true, replaces: true, parent: true, revision: true, run: true })
  .extend({
    quorate: z.literal('export/1'),
    exportedMs: z
      .int()
      .min(1e12)
      .max(1e13 - 1),
  })

export type ExportMarker = z.output<typeof exportMarker>

/** Returns the marker in a cluster's data, and the revision at which it was written. */
export async function readExportMarker({ name, managed }: Cluster, keyspace: Keyspace) {
  const stored = managed && (await keyspace.get(exportKey, 0))
  const marker = exportMarker.safeParse(tryParseJson(stored?.value.toString() ?? '')).data
  return stored && marker?.cluster === name ? { marker, since: stored.modRevision } : undefined
}

/**
 * Returns the timeline that the restore of an export has started, unless it is recorded. An export explains only one
 * restore, because its marker also ends up in all later snapshots.
 */
export function timelineOfExport(
  { exportedMs, ...marker }: ExportMarker,
  records: readonly TimelineRecord[],
  { clusterId, beganMs }: Pick<TimelineRecord, 'clusterId' | 'beganMs'>,
): TimelineRecord | undefined {
  const restores = records.filter(({ origin }) => origin === 'restore')
  if (restores.some((one) => one.run === marker.run || one.beganMs > exportedMs)) return undefined
  return {
    ...marker,
    quorate: 'timeline/1',
    id: `${clusterId}-${exportedMs}`,
    clusterId,
    origin: 'restore',
    beganMs,
  }
}

/** Adds the timeline of a restored export until the next backup records it. */
export async function withExportedTimeline(
  { cluster, context }: ClusterScope,
  found: Backups,
): Promise<Backups> {
  if (!cluster.managed) return found
  const read = await attempt(async () => {
    const endpoint = await findServingEndpoint(context, cluster.name, Object.values(cluster.members))
    const keyspace = endpoint.keyspace(context.signal)
    const [{ clusterId }, exported] = await Promise.all([keyspace.now(), readExportMarker(cluster, keyspace)])
    const records = found.timelines.map(({ timeline }) => timeline)
    return exported && timelineOfExport(exported.marker, records, { clusterId, beganMs: Date.now() })
  })
  if ('why' in read || !read.value) return found
  return { ...found, timelines: [...found.timelines, { host: '', directory: '', timeline: read.value }] }
}
