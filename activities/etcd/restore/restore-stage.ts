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
      'The revision of the snapshot, if snapshot.verify has read it. Else the snapshot is read once more',
    ),
  bumpBy: z.int().min(0).default(0).describe('Number to add to the revision'),
}

export const stageSnapshot = defineAction({
  name: 'etcd.restore.stage',
  title: 'restore the snapshot beside the data',
  doc: 'Restores a snapshot to a directory of its own on the disk of the data directory, so that etcd.restore only has to rename it. Needs the same inputs as that. The old member may still run, and its data stays unchanged. snapshot.discard removes what no etcd.restore has used.',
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
