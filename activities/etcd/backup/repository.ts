import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { attempt } from '../../common/failure.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { ifAnswered } from '../client/errors.ts'
import { layoutOn } from '../client/look-up.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import { filesAt, pathIn, type PlaceContext } from './files.ts'
import { type BackupPlace, backupPlaces, type Backups, findBackups, ownDirectory } from './store.ts'
import { guessLineage, Lineage, type TimelineRecord, timelineFile } from './timeline.ts'

/** All that the destinations and the hosts have under a cluster's name, and which of it is the cluster's. */
export interface Repository extends Backups {
  readonly lineage: Lineage
  /** False if only the backups themselves tell of that lineage. */
  readonly isConfirmed: boolean
}

/**
 * The members say whose the backups are, else their data directories, else the timelines on their hosts, else the backups
 * themselves. A caller that has observed the cluster passes its ID, which is "" if no data is left.
 */
export async function readRepository(
  context: ActionContext,
  cluster: Cluster,
  clusterId: string | Promise<string> = readClusterId(context, cluster),
): Promise<Repository> {
  const [found, id] = await Promise.all([
    findBackups(context, cluster.name, backupPlaces(cluster, context)),
    clusterId,
  ])
  const records = found.timelines.map(({ timeline }) => timeline)
  const onHosts = Object.values(cluster.members).map((name) => {
    const directory = ownDirectory(context.host(name))
    const there = found.timelines.filter((one) => one.host === name && one.directory === directory)
    return there.toSorted((a, b) => b.timeline.beganMs - a.timeline.beganMs)[0]?.timeline
  })
  // A restore writes to the hosts that answer, so the others still have its predecessor.
  const latest = onHosts.filter((one) => one && !onHosts.some((other) => other?.replaces === one.id))
  const known = id || agreed(latest.map((one) => one?.clusterId))
  const manifests = found.backups.map(({ manifest }) => manifest)
  return {
    ...found,
    isConfirmed: known !== '',
    lineage: known ? new Lineage(records, known) : guessLineage(records, manifests),
  }
}

/** Returns the cluster ID of most members that answer, or else of most data directories; "" if that is unknown. */
export async function readClusterId(context: ActionContext, cluster: Cluster): Promise<string> {
  const hosts = Object.values(cluster.members)
  const [etcd, { signal }] = [context.cluster(cluster.name), context]
  const answers = hosts.map((host) => attempt(() => ifAnswered(etcd.endpoint(host).status({ signal }))))
  const running = agreed(
    (await Promise.all(answers)).map((one) => ('value' in one ? one.value?.clusterId : '')),
  )
  if (running) return running
  const read = hosts.map((host) =>
    attempt(() => readDataDirectories(context.host(host), layoutOn(cluster, host))),
  )
  return agreed(
    (await Promise.all(read)).map((one) => ('value' in one ? one.value.inPlace?.identity?.clusterId : '')),
  )
}

/** Returns the ID that more than half of the known ones have, or "". */
function agreed(ids: readonly (string | undefined)[]): string {
  const known = ids.filter(Boolean)
  return known.find((id) => 2 * known.filter((other) => other === id).length > known.length) ?? ''
}

export const writeTimeline = (
  context: PlaceContext,
  { host, directory }: BackupPlace,
  timeline: TimelineRecord,
) =>
  filesAt(context, timeline.cluster, host).put(
    pathIn(directory, timelineFile(timeline)),
    Buffer.from(`${JSON.stringify(timeline, undefined, 2)}\n`),
  )

/** Writes the timelines that a place lacks. `found` has what it has. */
export async function copyTimelines(
  context: PlaceContext,
  place: BackupPlace,
  timelines: readonly TimelineRecord[],
  found: Pick<Backups, 'timelines'>,
): Promise<void> {
  const there = found.timelines.filter(
    ({ host, directory }) => host === place.host && directory === place.directory,
  )
  const names = new Set(there.map(({ timeline }) => timelineFile(timeline)))
  for (const timeline of timelines)
    if (!names.has(timelineFile(timeline))) await writeTimeline(context, place, timeline)
}
