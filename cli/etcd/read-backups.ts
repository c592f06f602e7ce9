import { collect, inOrder } from '../../activities/common/in-order.ts'
import { clusterNamed } from '../../activities/common/look-up.ts'
import { withRedaction } from '../../activities/common/redact/leaving.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { createReadingContext } from '../../activities/engine/execute/reading-context.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { whyUndecryptable } from '../../activities/etcd/backup/snapshots/age.ts'
import { readRepository } from '../../activities/etcd/backup/snapshots/repository.ts'
import { findRanges } from '../../activities/etcd/backup/continuous/ranges.ts'
import { byPreference, describeBackups } from '../../activities/etcd/backup/snapshots/view.ts'
import { findLatestPoint } from '../../activities/etcd/backup/continuous/point.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { timelineViews } from '../../activities/etcd/backup/continuous/timelines.ts'

/**
 * Queries the clusters' backup destinations from this machine. `latest` is null if there is no continuous backup or no
 * snapshot.
 */
export async function readBackups(inventory: Inventory, names: readonly string[], verify: boolean) {
  const environment = createEnvironment({ loadInventory: async () => inventory, record: unrecorded })
  const stop = new AbortController()
  try {
    const run = { id: '', key: '', runbook: '', hash: '' }
    const context = await createReadingContext(environment, { run }, stop.signal)
    const read = async (name: string) => {
      const cluster = clusterNamed(inventory, name)
      const found = await readRepository(context, cluster)
      const kept = await describeBackups(context, found, verify ? Infinity : 0)
      const newest = byPreference(found)
        .map((one) => kept.backups[found.backups.indexOf(one)])
        .find((view) => view?.state !== 'broken')
      const search = { read: verify ? 'all' : 'end', everywhere: true } as const
      const latest = newest && (await findLatestPoint(context, cluster, found, newest, search))
      const restorable = await findRanges(context, cluster, found)
      // The ranges come from file names, so they do not end at a damaged segment.
      const endMs = latest?.problems.length ? Date.parse(latest.wholeUntil || latest.takenAt) : Infinity
      const cut = restorable.ranges.find((one) => one.timeline === latest?.timeline && one.untilMs >= endMs)
      const ranges = restorable.ranges.map((one) =>
        verify && one === cut ? { ...one, untilMs: Math.max(one.fromMs, endMs) } : one,
      )
      const keys = new Map(
        kept.found.backups.map(({ manifest: { recipients } }) => [recipients.join(), recipients]),
      )
      const tried =
        verify && cluster.backup?.identity !== undefined
          ? [...keys.values()].filter(({ length }) => length > 0)
          : []
      const locked = await Promise.all(tried.map((recipients) => whyUndecryptable(cluster, recipients)))
      const unknown = [
        ...kept.unknown,
        ...restorable.unknown,
        ...new Set(locked.filter((why) => why !== undefined)),
      ]
      return {
        cluster: name,
        backups: kept.backups,
        latest: latest ?? null,
        timelines: timelineViews(found, ranges),
        unknown,
      }
    }
    return await withRedaction(() => collect(inOrder(names, 8, read)))
  } finally {
    stop.abort()
    await environment.close()
  }
}
