import { z } from 'zod'
import { attempt } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { readClusterId, readRepository, type Repository } from '../snapshots/repository.ts'
import type { Backup } from '../snapshots/store.ts'
import {
  copyName,
  defaultGroup,
  findNeededBackups,
  hasNoLimit,
  prunable,
  removeBackup,
  type RetentionGroup,
  retentionGroups,
  selectAfterVerifying,
} from './removal.ts'
import { backupsToPrune, floorOf, type RetentionPolicy } from './retention.ts'
import { agingMs, readClusterTime } from '../snapshots/clock.ts'
import { skippedBecause, skippedOutput } from '../../../engine/action/skipped.ts'

export const backupPrune = defineAction({
  name: 'backup.prune',
  title: 'remove old backups',
  backsUp: true,
  doc: "Removes a cluster's old backups, separately for each destination. Unless the inventory sets `keep` or `maxAge`, retains two days of backups, then one a day for two weeks and one a week for two months. If `maxAge` is set, removes the backups that are older. Before it removes any, it verifies the newest until it has found `keep` valid ones (default 7), which always stay. In a bucket, verification stops at the first valid backup, and locked objects are left in place. With continuous backup, the snapshots that the retained changes build on stay too. Removes only backups that are known to belong to this cluster's lineage, and skips destinations that could not be listed completely. If the cluster has lost writes, keeps the backups from before the loss. Backups that versions before 0.5.0 kept without a limit are left to etcd-clean-up.",
  effect: 'destroy',
  needs: ['workHost'],
  unattended: true,
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    keepLostWrites: z
      .literal(true)
      .optional()
      .describe(
        'Always applies. If set, a worker older than 0.4.0, which would not keep them, refuses the step',
      ),
  }),
  output: z.strictObject({
    removed: z.array(z.string()).describe('Removed backups, as HOST:PATH'),
    kept: z.array(z.string()).describe('Remaining backups, as HOST:PATH, newest first'),
    why: z.string().describe('Why nothing was removed; "" if any backup was removed'),
    problems: z
      .array(z.string())
      .describe('The destinations that were skipped or retain extra backups, each with the reason'),
    ...skippedOutput,
  }),
  example: { cluster: 'demo' },
  timeoutMs: 60 * 60_000,
  probe: async ({ cluster: name }, context) => {
    const { beside } = context.run
    if (beside === undefined) return undefined
    const why = `Run ${beside} holds the lock on ${name} and may still need any backup, so none was removed.`
    const { backups } = await readRepository(context, clusterNamed(context.inventory, name))
    return { removed: [], kept: backups.map(copyName), why, problems: [], ...skippedBecause(why) }
  },
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const scope = { context, cluster }
    const clusterId = readClusterId(context, cluster)
    const found = await readRepository(context, cluster, clusterId)
    if ((await clusterId) === '') {
      const why = `Could not read the cluster ID of ${name} from any member or data directory, so its backups cannot be identified.`
      return { removed: [], kept: found.backups.map(copyName), why, problems: [why], ...skippedBecause(why) }
    }
    const groups = retentionGroups(scope, found)
    const pruned = await Promise.all(
      groups.map(async (group): Promise<Pruned> => {
        const prune = () => pruneGroup(scope, found, group)
        const done = groups.length === 1 ? { value: await prune() } : await attempt(prune)
        return 'why' in done ? { removed: [], kept: [], why: '', problems: [done.why] } : done.value
      }),
    )
    const removed = pruned.flatMap((one) => one.removed).map(copyName)
    const problems = [...found.unknown, ...pruned.flatMap((one) => one.problems)]
    // Beside a destination, the default locations only have the odd backup that it could not take.
    const main = pruned.filter((_, at) => groups.length === 1 || groups[at]?.name !== defaultGroup)
    const whys = new Set([...main.map(({ why }) => why), ...problems].filter(Boolean))
    const unlimited = found.backups.filter((backup) => hasNoLimit(scope, backup))
    const kept = [...pruned.flatMap((one) => one.kept), ...unlimited].map(copyName)
    return {
      removed,
      kept,
      problems,
      why: removed.length > 0 ? '' : [...whys].join(' '),
      ...skippedBecause(...problems),
    }
  },
})

interface Pruned {
  readonly removed: readonly Backup[]
  readonly kept: readonly Backup[]
  readonly why: string
  readonly problems: readonly string[]
}

async function pruneGroup(scope: ClusterScope, found: Repository, group: RetentionGroup): Promise<Pruned> {
  const policy = scope.cluster.backup ?? {}
  const { backups, inConflict } = prunable(group.copies, found.lineage)
  const nowMs = agingMs(await readClusterTime(scope.context, scope.cluster))
  const { sound, selected: due } = await selectAfterVerifying(
    scope,
    { ...group, copies: backups },
    (newest) => backupsToPrune(backups, newest, policy, nowMs),
  )
  const needed = await findNeededBackups(scope, found, due)
  const [removed, locked]: [Backup[], Backup[]] = [[], []]
  for (const backup of due.filter((one) => !needed.includes(one)))
    ((await removeBackup(scope.context, backup)) ? removed : locked).push(backup)
  const conflict = `${inConflict} backups in ${group.name} were not removed because later backups with the same cluster ID have lower revisions. If two clusters share this ID, give each its own backup destination. Otherwise, the cluster has lost writes: run etcd-inspect.`
  const lost = `Backups in ${group.name} were not removed because the cluster has lost writes that they can restore. Run etcd-inspect.`
  return {
    removed,
    kept: group.copies.filter((backup) => !removed.includes(backup)),
    why: whyNothingRemoved(policy, { host: group.name }, { sound: sound.length, locked: locked.length }),
    problems: inConflict > 0 ? [conflict] : needed.length > 0 ? [lost] : [],
  }
}

export function whyNothingRemoved(
  policy: RetentionPolicy,
  { host }: Pick<Backup, 'host'>,
  { sound, locked }: Readonly<Record<'sound' | 'locked', number>>,
): string {
  if (locked === 1) return `1 old backup in ${host} is locked and cannot be removed.`
  if (locked > 1) return `${locked} old backups in ${host} are locked and cannot be removed.`
  const valid = sound === 1 ? 'is only 1 valid backup' : `are only ${sound} valid backups`
  if (sound < floorOf(policy)) return `There ${valid}, and ${floorOf(policy)} must be kept.`
  return 'No backup is old enough to be removed.'
}
