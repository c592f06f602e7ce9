import { unrecorded } from '../../activities/engine/action/record.ts'
import { createEnvironment } from '../../activities/environment.ts'
import type { Mark } from '../../activities/host/files/marks.ts'
import { listed } from '../../dsl/util/near.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { installationKey, type LeaseObservation, queryHostLeases } from '../../worker/locks/cluster-marks.ts'
import type { LocalWorkspace } from '../command.ts'
import { listLocalWorkspaces, notedRuns } from './local-place.ts'

/** The evidence on a cluster's hosts about other installations. `why` is a clause. */
export type HostSigns =
  | { readonly kind: 'none' }
  | { readonly kind: 'found' | 'unknown'; readonly why: string }

export interface ClusterMarks {
  readonly cluster: string
  readonly installations: LeaseObservation
  readonly leases: LeaseObservation
}

/** Looks for other installations on the hosts of a cluster, or of all clusters. It changes nothing there. */
export async function findSignsOnHosts(
  place: LocalWorkspace,
  named: string | undefined,
  variables: NodeJS.ProcessEnv,
): Promise<HostSigns> {
  const inventory = await loadInventory(place.inventory)
  const environment = createEnvironment({
    loadInventory: async () => inventory,
    record: unrecorded,
    stateDirectory: place.directory,
  })
  try {
    const look = async (cluster: string): Promise<ClusterMarks> => {
      const [installations, leases] = await Promise.all([
        queryHostLeases(environment, cluster, { mode: 'look', key: '', directory: 'installations' }),
        queryHostLeases(environment, cluster, { mode: 'look', key: '' }),
      ])
      return { cluster, installations, leases }
    }
    const seen = await Promise.all(
      (named === undefined ? Object.keys(inventory.clusters) : [named]).map(look),
    )
    const own = listLocalWorkspaces(variables)
    return judgeHostSigns(seen, {
      keys: own.map(({ directory }) => installationKey(directory)),
      runs: own.flatMap(notedRuns),
    })
  } finally {
    // A dead host's connection must not delay the command.
    environment.close().catch(() => undefined)
  }
}

/**
 * An installation marks every host that it can reach, so one answer is enough, and dead hosts do not block a recovery.
 * `own` identifies this user's local servers and runs.
 */
export function judgeHostSigns(
  seen: readonly ClusterMarks[],
  own: { readonly keys: readonly string[]; readonly runs: readonly string[] },
): HostSigns {
  for (const { cluster, installations, leases } of seen) {
    const permanent = installations.marks.find(({ key }) => !own.keys.includes(key))
    if (permanent)
      return {
        kind: 'found',
        why: `a Quorate worker on ${permanent.machine} manages ${cluster} (see installations/ in the work directory of ${permanent.host})`,
      }
    const isOwn = ({ run, lost }: Mark) => lost || own.runs.includes(run)
    const lease = leases.marks.find((mark) => !isOwn(mark))
    if (lease)
      return {
        kind: 'found',
        why: `run ${lease.run}, which ${lease.by} started through a worker on ${lease.machine}, has a lock lease on ${lease.host}`,
      }
  }
  const silent = seen.filter(
    ({ installations: { answered, silent } }) => answered.length === 0 && silent.length > 0,
  )
  const names = listed(
    silent.map(({ cluster }) => cluster),
    5,
  )
  return silent.length === 0
    ? { kind: 'none' }
    : {
        kind: 'unknown',
        why: `no host of ${names} could be asked whether another installation manages it (\`quorate inventory check\` shows why)`,
      }
}
