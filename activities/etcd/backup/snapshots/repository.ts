import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { readDataDirectories } from '../../access/host/data-directories.ts'
import { filesAt, pathIn, type DestinationContext } from './files.ts'
import { type Backups, findBackups } from './store.ts'
import { type BackupLocation, backupLocations, ownDirectory } from './destinations.ts'
import { guessLineage, Lineage, type TimelineRecord, timelineFile } from './timeline.ts'
import { type ClusterScope, type EtcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import { askStatus } from './member-status.ts'
import { storingHosts } from '../../access/client/pool.ts'
import { withExportedTimeline } from './exported.ts'

/**
 * The backups and timelines stored under a cluster's name, plus the lineage that shows which of them really belong to
 * that cluster.
 */
export interface Repository extends Backups {
  readonly lineage: Lineage
  /** False if the lineage was inferred from the backups alone. */
  readonly isConfirmed: boolean
}

/**
 * Lists the backups and determines the cluster's lineage from, in order of preference: the members, their data
 * directories, the timelines on their hosts, or the backups themselves. A caller that has already inspected the cluster
 * passes the cluster ID, or "" if no data is left.
 */
export async function readRepository(
  context: ActionContext,
  cluster: Cluster,
  clusterId: string | Promise<string> = readClusterId(context, cluster),
): Promise<Repository> {
  const [found, id] = await Promise.all([
    findBackups(context, cluster.name, backupLocations(cluster, context)).then((all) =>
      withExportedTimeline({ cluster, context }, all),
    ),
    clusterId,
  ])
  return withLineage({ context, cluster }, found, id)
}

/** `id` is the cluster's ID, or "" if no data is left. */
export function withLineage({ context, cluster }: ClusterScope, found: Backups, id: string): Repository {
  const records = found.timelines.map(({ timeline }) => timeline)
  const onHosts = storingHosts(cluster, Object.values(cluster.members)).map((name) => {
    const directory = ownDirectory(context.host(name))
    const there = found.timelines.filter((one) => one.host === name && one.directory === directory)
    return there.toSorted((a, b) => b.timeline.beganMs - a.timeline.beganMs)[0]?.timeline
  })
  // A restore writes its timeline only to reachable hosts, so the other hosts still have the previous timeline.
  const latest = onHosts.filter((one) => one && !onHosts.some((other) => other?.replaces === one.id))
  const known = id || agreed(latest.map((one) => one?.clusterId))
  const manifests = found.backups.map(({ manifest }) => manifest)
  return {
    ...found,
    isConfirmed: known !== '',
    lineage: known ? new Lineage(records, known) : guessLineage(records, manifests),
  }
}

/**
 * Returns the cluster ID that most responding members report. Falls back to the ID in most data directories. Returns ""
 * if the ID is unknown.
 */
export async function readClusterId(context: ActionContext, cluster: Cluster): Promise<string> {
  const askAll = async (ask: (host: EtcdHost) => Promise<{ readonly clusterId: string } | undefined>) => {
    const answers = await Promise.all(memberHosts(cluster, context).map((host) => attempt(() => ask(host))))
    return agreed(answers.map((one) => ('value' in one ? one.value?.clusterId : '')))
  }
  const stored = async ({ remote, layout }: EtcdHost) =>
    (await readDataDirectories(remote, layout)).inPlace?.identity
  return (await askAll(askStatus)) || askAll(stored)
}

/** Returns the ID that makes up more than half of the known IDs, or "". */
function agreed(ids: readonly (string | undefined)[]): string {
  const known = ids.filter(Boolean)
  return known.find((id) => 2 * known.filter((other) => other === id).length > known.length) ?? ''
}

/** Writes the timelines that are missing from a destination. `found` lists the existing ones. */
export async function copyTimelines(
  context: DestinationContext,
  place: BackupLocation,
  timelines: readonly TimelineRecord[],
  found: Pick<Backups, 'timelines'>,
): Promise<void> {
  const there = found.timelines.filter(
    ({ host, directory }) => host === place.host && directory === place.directory,
  )
  const names = new Set(there.map(({ timeline }) => timelineFile(timeline)))
  for (const timeline of timelines.filter((one) => !names.has(timelineFile(one))))
    await filesAt(context, timeline.cluster, place.host).put(
      pathIn(place.directory, timelineFile(timeline)),
      Buffer.from(`${JSON.stringify(timeline, undefined, 2)}\n`),
    )
}
