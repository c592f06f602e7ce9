import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { readRepository } from '../snapshots/repository.ts'
import { backupVerdict } from '../../../../views/backup-verdict.ts'
import { describeBackups, backupView, forOutput } from '../snapshots/view.ts'
import { assessBackups } from './assess.ts'

export const backupList = defineAction({
  name: 'backup.list',
  title: 'list the backups',
  doc: "Lists the backups of a cluster, newest first. Searches all backup destinations in the inventory and the work directories of the cluster's hosts. Reads the newest backups in full and verifies them against their manifests. Damage is recorded with the backups. Judges whether the cluster could be recovered from them. For backups with the same cluster ID, a higher revision counts as newer.",
  effect: 'read',
  needs: ['workHost'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    verify: z.int().min(0).default(3).describe('How many of the newest backups to read in full and verify'),
    everyCopy: z.boolean().default(false).describe('Also verify the other copies of those backups'),
  }),
  output: z.strictObject({
    backups: z.array(backupView).describe('The newest 200 backups, newest first'),
    count: z.int().describe('The number of all backups, counting each copy'),
    backupVerdict: backupVerdict.describe('Whether the cluster could be recovered from its backups'),
    skipped: z.array(z.string()).describe('Why a backup that is at least as new as `newest` is unusable'),
    newest: backupView.describe(
      'The newest valid backup. A backup from a different lineage is used only as a last resort. The path is empty if there is no valid backup',
    ),
    unknown: z.array(z.string()).describe('Directories that could not be read, with the reason'),
    workHost: z.string().describe('The work host of a managed cluster; "" for other clusters'),
    continuous: z.boolean().describe('Whether the cluster has a continuous backup'),
  }),
  example: { cluster: 'demo', verify: 1 },
  timeoutMs: 30 * 60_000,
  run: async ({ cluster: name, verify, everyCopy }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const listed = await readRepository(context, cluster)
    const { found, backups, newest, unknown } = await describeBackups(context, listed, verify, { everyCopy })
    const { verdict } = await assessBackups({ context, cluster }, found)
    return {
      backups: forOutput(backups, newest),
      count: backups.length,
      backupVerdict: verdict,
      skipped: verdict.problems
        .filter(({ code, needsBackup }) => needsBackup && ['backup-damaged', 'backup-missing'].includes(code))
        .map(({ message }) => message),
      newest,
      unknown,
      workHost: cluster.managed?.workHost ?? '',
      continuous: cluster.backup?.continuous !== undefined,
    }
  },
})
