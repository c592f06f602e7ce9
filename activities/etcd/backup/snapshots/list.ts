import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { readRepository } from './repository.ts'
import { describeBackups, backupView } from './view.ts'

export const backupList = defineAction({
  name: 'backup.list',
  title: 'list the backups',
  doc: "Lists the backups of a cluster, newest first. Searches all backup destinations in the inventory and the work directories of the cluster's hosts. Reads the newest backups in full and verifies them against their manifests. For backups with the same cluster ID, a higher revision counts as newer.",
  effect: 'read',
  needs: ['workHost'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    verify: z.int().min(0).default(3).describe('How many of the newest backups to read in full and verify'),
  }),
  output: z.strictObject({
    backups: z.array(backupView).describe('Backups, newest first'),
    newest: backupView.describe(
      'The newest valid backup. A backup from a different lineage is used only as a last resort. The path is empty if there is no valid backup',
    ),
    unknown: z.array(z.string()).describe('Directories that could not be read, with the reason'),
    workHost: z.string().describe('The work host of a managed cluster; "" for other clusters'),
    continuous: z.boolean().describe('Whether the cluster has a continuous backup'),
  }),
  example: { cluster: 'demo', verify: 1 },
  timeoutMs: 30 * 60_000,
  run: async ({ cluster: name, verify }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const found = await readRepository(context, cluster)
    const { backups, newest, unknown } = await describeBackups(context, found, verify)
    return {
      backups,
      newest,
      unknown,
      workHost: cluster.managed?.workHost ?? '',
      continuous: cluster.backup?.continuous !== undefined,
    }
  },
})
