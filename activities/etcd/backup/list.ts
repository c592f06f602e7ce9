import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { readRepository } from './repository.ts'
import { describeBackups, backupView } from './view.ts'

export const backupList = defineAction({
  name: 'backup.list',
  title: 'list the backups',
  doc: "Lists the backups of a cluster, newest first. Looks in all places of the inventory and in the work directories of the cluster's hosts. Reads the newest backups in full and compares them with their manifests. Within one cluster ID, the backup with the higher revision is the newer one.",
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    verify: z.int().min(0).default(3).describe('Number of the newest backups to read in full'),
  }),
  output: z.strictObject({
    backups: z.array(backupView).describe('Backups, newest first'),
    newest: backupView.describe(
      'The newest sound backup, of another lineage only if there is no other; its path is "" if there is none',
    ),
    unknown: z.array(z.string()).describe('Directories that could not be read, with the reason'),
    continuous: z.boolean().describe('The cluster has a continuous backup'),
  }),
  example: { cluster: 'demo', verify: 1 },
  timeoutMs: 30 * 60_000,
  complete: (given) => ({ continuous: false, ...given }),
  run: async ({ cluster: name, verify }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const { backups, newest, unknown } = await describeBackups(
      context,
      await readRepository(context, cluster),
      verify,
    )
    return { backups, newest, unknown, continuous: cluster.backup?.continuous !== undefined }
  },
})
