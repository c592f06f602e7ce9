import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { minorOf } from '../client/versions.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { hasRoom } from '../../host/inspect/room.ts'
import { serviceManager } from '../managers/manager.ts'
import { readHostFacts } from '../host/facts.ts'
import { snapshotBytes } from './preconditions.ts'
import { ownDirectory, writableDestinations } from './store.ts'

/** How long to wait for a spare. It is short because the snapshot can also be taken on a member's host. */
const patienceMs = 3000

/** Returns the first spare that can save a member's snapshot, to avoid write load on the disks of voting members. */
export async function findSpareFor(
  context: ActionContext,
  cluster: Cluster,
  member: SnapshotSource,
): Promise<string | undefined> {
  const late = sleep(patienceMs, false, { ref: false })
  const asked = cluster.spares
    .slice(0, 5)
    .map((host) => ({ host, able: Promise.race([canKeepOn(context, cluster, host, member), late]) }))
  // Checks of the remaining spares are not awaited and may reject when the step ends.
  void Promise.allSettled(asked.map(({ able }) => able))
  for (const { host, able } of asked) if (await able) return host
  return undefined
}

interface SnapshotSource {
  readonly version: string
  readonly dbSizeBytes: number
}

/**
 * The WAL has up to five 64 MB segments, plus a preallocated one. Source: `--max-wals` in etcd's configuration options.
 */
const logBytes = 6 * 64_000_000

/**
 * Checks whether a host can store a snapshot. The host's binaries must have the member's minor version, because other
 * versions report different snapshot metadata. The host must also keep enough free space to run a member.
 */
export async function canKeepOn(
  context: ActionContext,
  cluster: Cluster,
  name: string,
  { version, dbSizeBytes }: SnapshotSource,
): Promise<boolean> {
  const [host, layout] = [context.host(name), layoutOn(cluster, name)]
  if (serviceManager(layout.service).needsProgramsBrought) return false
  const named = writableDestinations(cluster).filter((place) => (place.host ?? name) === name)
  const directories = new Set([ownDirectory(host), ...named.map(({ directory }) => directory)])
  const needs = [
    ...[...directories].map((directory) => ({
      directory,
      bytes: snapshotBytes(dbSizeBytes),
      what: 'a backup',
    })),
    { directory: layout.dataDir, asCopy: true as const, bytes: 2 * dbSizeBytes + logBytes, what: 'a member' },
  ]
  const seen = await attempt(() =>
    Promise.all([readHostFacts(host, layout), hasRoom(host, needs, `${layout.binDir}/etcdctl`)]),
  )
  if ('why' in seen) return false
  const [{ etcdctl, etcdutl = etcdctl }, room] = seen.value
  return room.is === 'yes' && etcdutl !== undefined && minorOf(etcdutl) === minorOf(version)
}
