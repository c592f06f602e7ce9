import { clusterNamed } from '../../activities/common/look-up.ts'
import { withRedaction } from '../../activities/common/redact/leaving.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { createEnvironment } from '../../activities/environment.ts'
import type { ClusterScope } from '../../activities/etcd/access/host/etcd-host.ts'
import { listHoldings } from '../../activities/etcd/backup/continuous/holdings.ts'
import { findLatestPoint } from '../../activities/etcd/backup/continuous/point.ts'
import { restorableRanges } from '../../activities/etcd/backup/continuous/ranges.ts'
import { timelineViews } from '../../activities/etcd/backup/continuous/timelines.ts'
import { whyUndecryptable } from '../../activities/etcd/backup/snapshots/age.ts'
import { readRepository } from '../../activities/etcd/backup/snapshots/repository.ts'
import { describeBackups, newestUsable, viewOf } from '../../activities/etcd/backup/snapshots/view.ts'
import { assessBackups, createBackupContext } from '../../activities/etcd/backup/verdict/assess.ts'
import { verifySegments } from '../../activities/etcd/backup/verdict/reread.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { hostsOf } from '../../activities/etcd/access/client/pool.ts'
import { stoppedLocation } from '../../activities/etcd/backup/snapshots/destinations.ts'
import { findBackups, knownDefect } from '../../activities/etcd/backup/snapshots/store.ts'
import { checkAll } from '../check-all.ts'

/** Queries the clusters' backup destinations from this machine. */
export async function readBackups(
  inventory: Inventory,
  names: readonly string[],
  verify: boolean,
  stateDirectory?: string,
  say: (line: string) => void = () => undefined,
) {
  const environment = createEnvironment({
    loadInventory: async () => inventory,
    record: unrecorded,
    stateDirectory,
  })
  const stop = new AbortController()
  try {
    const context = await createBackupContext(environment, inventory, stop.signal)
    const read = (name: string) => readCluster({ context, cluster: clusterNamed(inventory, name) }, verify)
    // A verification is slow because it reads, not because it waits.
    const pace = verify && { slots: 8, patienceMs: Infinity }
    return await withRedaction(() => checkAll(names, { noun: 'clusters', say, ...pace }, read))
  } finally {
    stop.abort()
    await environment.close()
  }
}

/** `latest` is null if there is no continuous backup or no snapshot. */
async function readCluster(scope: ClusterScope, verify: boolean) {
  const { context, cluster } = scope
  const hosts = cluster.managed ? [] : hostsOf(cluster)
  const stopping = findBackups(
    context,
    cluster.name,
    hosts.map((host) => stoppedLocation(context.host(host))),
  )
  const { found, backups } = await describeBackups(
    context,
    await readRepository(context, cluster),
    verify ? Infinity : 0,
  )
  const listed = await listHoldings(
    context,
    cluster,
    found,
    found.backups.map(({ manifest }) => manifest),
  )
  const { holdings, problems } = verify
    ? await verifySegments(scope, listed)
    : { holdings: listed, problems: [] }
  const source = newestUsable(holdings)
  const newest = source && backups[found.backups.indexOf(source)]
  const search = { read: verify ? 'all' : 'end', everywhere: true } as const
  const [{ verdict, circumstances }, latest] = await Promise.all([
    assessBackups(scope, holdings),
    newest && findLatestPoint(context, cluster, found, newest, search),
  ])
  const keys = new Map(found.backups.map(({ manifest: { recipients } }) => [recipients.join(), recipients]))
  const tried =
    verify && cluster.backup?.identity !== undefined
      ? [...keys.values()].filter(({ length }) => length > 0)
      : []
  const locked = await Promise.all(tried.map((recipients) => whyUndecryptable(cluster, recipients)))
  return {
    cluster: cluster.name,
    verdict,
    backups,
    stopped: (await stopping).backups.map((one) => viewOf(one, found.lineage, knownDefect(one) || undefined)),
    latest: latest ?? null,
    timelines: timelineViews(found, restorableRanges(holdings, circumstances.now.ms)),
    unknown: [...holdings.unknown, ...problems, ...new Set(locked.filter((why) => why !== undefined))],
  }
}
