import type { ClusterScope } from '../../access/host/etcd-host.ts'
import {
  findNeededBackups,
  hasNoLimit,
  prunable,
  selectAfterVerifying,
} from '../../backup/history/removal.ts'
import { beyondFloor } from '../../backup/history/retention.ts'
import { readRepository } from '../../backup/snapshots/repository.ts'
import type { Backup } from '../../backup/snapshots/store.ts'
import type { LiveCluster, ReasonToKeep } from './judge.ts'

/** Finds the backups that earlier versions kept without a limit. Those that pruning would never remove are needed. */
export async function findOldBackups(scope: ClusterScope, live: LiveCluster) {
  const { context, cluster } = scope
  const found = await readRepository(context, cluster, live.clusterId)
  const old = found.backups.filter((backup) => hasNoLimit(scope, backup))
  const { backups: own } = prunable(live.healthy ? found.backups : [], found.lineage)
  const { selected } = await selectAfterVerifying(scope, { copies: own, isBucket: false }, (sound) =>
    beyondFloor(own, sound, cluster.backup ?? {}, Date.now()).filter((backup) => old.includes(backup)),
  )
  const lost = await findNeededBackups(scope, found, selected)
  const whyKept = (backup: Backup): ReasonToKeep | undefined => {
    if (!live.healthy) return 'unhealthy'
    if (!own.includes(backup) || lost.includes(backup)) return 'last-copy'
    return selected.includes(backup) ? undefined : 'newest'
  }
  return old.map((backup) => ({ backup, needed: whyKept(backup) }))
}
