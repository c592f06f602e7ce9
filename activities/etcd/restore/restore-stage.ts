import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { lineOf } from '../backup/snapshot-script.ts'
import { movable } from '../data/preconditions.ts'
import { programsInstalled, roomForRestore, runbookForLoss } from './preconditions.ts'
import { stageArgv } from './restore-script.ts'

/** The inputs of both actions that restore a snapshot. */
export const snapshotForMember = {
  cluster: z.string().describe('The cluster'),
  member: z.string().describe('The member to restore'),
  host: z.string().describe('The host to restore it on'),
  path: z.string().describe('Path of the snapshot on that host'),
  initialCluster: z.string().describe('The value for --initial-cluster: each member with its peer URL'),
  revision: z
    .int()
    .min(0)
    .default(0)
    .describe(
      'The revision of the snapshot, if snapshot.verify has read it. Otherwise the snapshot is read again',
    ),
  bumpBy: z.int().min(0).default(0).describe('Amount to add to the revision'),
}

export const stageSnapshot = defineAction({
  name: 'etcd.restore.stage',
  title: 'stage the restored snapshot',
  doc: 'Restores a snapshot to a separate directory on the same disk as the data directory, so that etcd.restore only has to rename the staged directory. Use the same inputs as for etcd.restore. The old member can keep running, and its data is not changed. snapshot.discard removes staged data that etcd.restore has not used.',
  effect: 'change',
  subject: ['host', 'member'],
  input: z.strictObject(snapshotForMember),
  output: z.strictObject({ path: z.string().describe('The directory of the restored data') }),
  example: {
    cluster: 'demo',
    member: 'etcd-1',
    host: 'host-1',
    path: '/var/lib/quorate/backups/demo.db',
    initialCluster: 'etcd-1=https://10.0.0.1:2380',
    bumpBy: 1000000000,
  },
  timeoutMs: 60 * 60_000,
  preconditions: [runbookForLoss, movable, programsInstalled, roomForRestore],
  run: async (asked, context) => {
    const layout = layoutOn(clusterNamed(context.inventory, asked.cluster), asked.host)
    const argv = stageArgv(context, layout, asked)
    const { stdout } = await context
      .host(asked.host)
      .job(jobKey(context), { argv }, { signal: context.signal })
    return { path: lineOf(stdout.split('\n'), 'staged') }
  },
})
