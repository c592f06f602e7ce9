import { dirname } from 'node:path/posix'
import { type EtcdLayout, peerUrl } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { shellScript } from '../../common/shell-script.ts'
import { logApart, logWithin, stagingPath } from '../../host/files/names.ts'
import { scratchName } from '../../host/files/places.ts'
import { placeFunctions } from '../../host/inspect/place-functions.ts'
import { madeByFile } from '../../host/inspect/made-by-run.ts'

type Run = Pick<ActionContext, 'run'>

export interface SnapshotToRestore {
  readonly path: string
  readonly member: string
  readonly initialCluster: string
  /** 0 if nobody has read the snapshot yet. */
  readonly revision: number
  readonly bumpBy: number
}

/** Returns the initial cluster token of a run. No other cluster has it, so restored members never mix with others. */
export function restoreToken({ run }: Run): string {
  return `quorate-${run.key}`
}

/** Returns the command that restores a snapshot on the disk of the data, unless that was done, and prints where. */
export function stageArgv(context: Run, layout: EtcdLayout, snapshot: SnapshotToRestore): readonly string[] {
  return ['sh', '-c', stageScript, 'stage', ...wordsFor(context, layout, snapshot)]
}

/**
 * Returns the command that puts a restored snapshot in the place of the data directory. It restores the snapshot first if
 * that was not done.
 */
export function restoreArgv(
  context: Run,
  layout: EtcdLayout,
  snapshot: SnapshotToRestore & { readonly owner: string },
): readonly string[] {
  return ['sh', '-c', restoreScript, 'restore', ...wordsFor(context, layout, snapshot), snapshot.owner]
}

/** Returns the command that removes what `stageArgv` and an interrupted restore have left, and some other directories. */
export function discardArgv(context: Run, layout: EtcdLayout, others: readonly string[]): readonly string[] {
  const log = logApart(layout)
  // Released versions restored to these.
  const former = [
    `${dirname(layout.dataDir)}/.quorate-restore-${context.run.key}.early`,
    ...(log === undefined ? [] : [`${stagingPath(log, context.run)}.early`]),
  ]
  const words = [scratchName('restore', context.run), layout.dataDir, log ?? '', ...former, ...others]
  return ['sh', '-c', discardScript, 'discard', ...words]
}

/** Returns the arguments of stage-functions.sh. */
function wordsFor(context: Run, layout: EtcdLayout, snapshot: SnapshotToRestore): readonly string[] {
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
    logApart(layout) ?? '',
    scratchName('restore', context.run),
    logWithin(layout),
  ]
}

/** Returns the peer URLs of a member in an initial cluster, separated by commas. A name is repeated for each URL. */
function peersIn(initialCluster: string, member: string): string {
  const own = initialCluster.split(',').filter((entry) => entry.startsWith(`${member}=`))
  return own.map((entry) => entry.slice(member.length + 1)).join(',')
}

const stageScript = shellScript('etcd/restore/restore-stage.sh')

const restoreScript = shellScript('etcd/restore/restore.sh')

/** Arguments: name for `scratch_of`, data directory, log outside of it or "", other directories. */
const discardScript = String.raw`${placeFunctions}
scratch=$1 data=$2 log=$3
shift 3
for part in "$data" ${'$'}{log:+"$log"}; do
  set -- "$@" "$(scratch_of "$part" "$scratch")" "$(scratch_of "$part" "$scratch.early")"
done
rm -rf -- "$@"
`
