import { z } from 'zod'
import { dirname } from 'node:path/posix'
import { defineAction, type ActionContext } from '../../../engine/action/action.ts'
import { lineOf } from '../../access/database/snapshot-script.ts'
import { movable } from '../../operations/data/preconditions.ts'
import { programsInstalled, roomForRestore, runbookForLoss } from './preconditions.ts'
import { type EtcdHost, etcdHost, runScript } from '../../access/host/etcd-host.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { externalWalDir, logWithin, stagingPath } from '../../access/host/names.ts'
import { scratchName } from '../../access/host/places.ts'
import { madeByFile } from '../../access/host/made-by-run.ts'
import { placeFunctions } from '../../../host/inspect/place-functions.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import { peerUrl, type EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The inputs of both actions that restore a snapshot. */
export const snapshotForMember = z.strictObject({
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
})

export const stageSnapshot = defineAction({
  name: 'etcd.restore.stage',
  title: 'stage the restored snapshot',
  doc: 'Restores a snapshot to a separate directory on the same disk as the data directory, so that etcd.restore only has to rename the staged directory. Use the same inputs as for etcd.restore. The old member can keep running, and its data is not changed. snapshot.discard removes staged data that etcd.restore has not used.',
  effect: 'change',
  needs: ['host', 'process'],
  names: { member: 'anyMember' },
  subject: ['host', 'member'],
  input: snapshotForMember,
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
    const host = etcdHost(asked, context)
    const { stdout } = await runScript(host, script, ['stage', ...stageWords(host, asked)])
    return { path: lineOf(stdout.split('\n'), 'staged') }
  },
})

/** Returns the arguments of stage-functions.sh. */
export function stageWords(
  { context, layout }: EtcdHost,
  snapshot: z.output<typeof snapshotForMember>,
): readonly string[] {
  const { binDir, dataDir } = layout
  const { path, member, initialCluster, revision, bumpBy } = snapshot
  const status = revision > 0 ? JSON.stringify({ revision }) : ''
  const peers = peersIn(initialCluster, member) || peerUrl(layout)
  return [
    binDir,
    path,
    status,
    member,
    initialCluster,
    restoreToken(context),
    peers,
    String(bumpBy),
    context.run.key,
    madeByFile,
    dataDir,
    externalWalDir(layout) ?? '',
    scratchName('restore', context.run),
    logWithin(layout),
  ]
}

/** Returns a member's peer URLs, comma-separated. `initialCluster` repeats the member's name for each of its URLs. */
function peersIn(initialCluster: string, member: string): string {
  const own = initialCluster.split(',').filter((entry) => entry.startsWith(`${member}=`))
  return own.map((entry) => entry.slice(member.length + 1)).join(',')
}

const script = shellScript('etcd/recovery/restore/restore-stage.sh')

type Run = Pick<ActionContext, 'run'>

/** Returns a run's initial cluster token. It is unique, so restored members never mix with those of another cluster. */
export function restoreToken({ run }: Run): string {
  return `quorate-${run.key}`
}

/** Returns the command that removes the leftovers of a staged or interrupted restore, plus `others`. */
export function discardArgv(context: Run, layout: EtcdLayout, others: readonly string[]): readonly string[] {
  const log = externalWalDir(layout)
  // Earlier releases restored to these paths.
  const former = [
    `${dirname(layout.dataDir)}/.quorate-restore-${context.run.key}.early`,
    ...(log === undefined ? [] : [`${stagingPath(log, context.run)}.early`]),
  ]
  const words = [scratchName('restore', context.run), layout.dataDir, log ?? '', ...former, ...others]
  return ['sh', '-c', discardScript, 'discard', ...words]
}

/** Arguments: name for `scratch_of`, data directory, separate WAL directory or "", other directories. */
const discardScript = String.raw`${placeFunctions}${durableFunctions}
scratch=$1 data=$2 log=$3
shift 3
for part in "$data" ${'$'}{log:+"$log"}; do
  set -- "$@" "$(scratch_of "$part" "$scratch")" "$(scratch_of "$part" "$scratch.early")"
done
remove_entry "$@"
`
