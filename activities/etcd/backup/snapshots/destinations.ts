import type { StoreDestination } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { workerBackups, workersMachine } from '../../../../dsl/inventory/workers-machine.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { hostsOf, storingHosts } from '../../access/client/pool.ts'

/** A directory that may hold backups of a cluster. */
export interface BackupLocation {
  /** A host, `@NAME` for a bucket, or `@worker`. */
  readonly host: string
  readonly directory: string
}

/** Returns the backup directory on a member's own host, which is used when the inventory specifies no destination. */
export function ownDirectory(host: Pick<RemoteHost, 'workDir'>): string {
  return `${host.workDir}/backups`
}

/** Returns where a host keeps the snapshots of clusters that a run stopped. No recovery chooses them by itself. */
export const stoppedLocation = (host: Pick<RemoteHost, 'name' | 'workDir'>): BackupLocation => ({
  host: host.name,
  directory: `${ownDirectory(host)}/stopped`,
})

/**
 * Returns a destination's directory on the destination's host. If the destination has no host, returns the directory on
 * each of `hosts`.
 */
export function directoriesOf(
  { host, directory }: StoreDestination,
  hosts: readonly string[],
): readonly BackupLocation[] {
  return (host === undefined ? hosts : [host]).map((each) => ({ host: each, directory }))
}

/** Returns the destinations that backups are written to. */
export const writableDestinations = ({ backup }: Pick<Cluster, 'backup'>): readonly StoreDestination[] =>
  (backup?.places ?? []).filter(({ readOnly }) => !readOnly)

/** Returns where a host keeps the backups for which the inventory names no host or bucket. */
export const defaultLocation = (
  cluster: Pick<Cluster, 'backup'>,
  host: Pick<RemoteHost, 'name' | 'workDir'>,
): BackupLocation => ({
  host: host.name,
  directory:
    writableDestinations(cluster).find((one) => one.host === undefined)?.directory ?? ownDirectory(host),
})

/** Returns the directory on the worker's machine, if the context has one. */
export const workerLocation = ({ stateDirectory }: Pick<ActionContext, 'stateDirectory'>): BackupLocation[] =>
  stateDirectory === undefined ? [] : [{ host: workersMachine, directory: workerBackups(stateDirectory) }]

export function backupWarnings(cluster: Pick<Cluster, 'name' | 'backup' | 'members' | 'managed'>): string[] {
  if (cluster.managed && !cluster.backup)
    return [
      `${cluster.name} has no \`backup\` section in the inventory, so its backups stay unencrypted on ${cluster.managed.workHost}.`,
    ]
  const members = Object.values(cluster.members)
  if (
    writableDestinations(cluster).some(
      ({ host = cluster.managed?.workHost }) => host !== undefined && !members.includes(host),
    )
  )
    return []
  return [
    `${cluster.name} has no backup destination outside its own members, so its backups could be lost together with the cluster. Add another host or a bucket under backup.places in the inventory.`,
  ]
}

/** Returns every directory that can hold backups of a cluster. */
export function backupLocations(
  cluster: Cluster,
  context: Pick<ActionContext, 'host' | 'stateDirectory'>,
): readonly BackupLocation[] {
  const hosts = storingHosts(cluster, hostsOf(cluster))
  const own = hosts.map((host) => ({ host, directory: ownDirectory(context.host(host)) }))
  const all = [
    ...(cluster.backup?.places ?? []).flatMap((place) => directoriesOf(place, hosts)),
    ...own,
    ...workerLocation(context),
  ]
  return [...new Map(all.map((place) => [`${place.host}:${place.directory}`, place])).values()]
}
