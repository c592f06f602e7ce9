import { dirname } from 'node:path/posix'
import { type EtcdLayout, peerUrl } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { shellScript } from '../../common/shell-script.ts'
import { externalWalDir, logWithin, stagingPath } from '../../host/files/names.ts'
import { scratchName } from '../../host/files/places.ts'
import { placeFunctions } from '../../host/inspect/place-functions.ts'
import { madeByFile } from '../../host/inspect/made-by-run.ts'

type Run = Pick<ActionContext, 'run'>

export interface SnapshotToRestore {
  readonly path: string
  readonly member: string
  readonly initialCluster: string
  /** 0 if the snapshot has not been read yet. */
  readonly revision: number
  readonly bumpBy: number
}

/** Returns a run's initial cluster token. It is unique, so restored members never mix with those of another cluster. */
export function restoreToken({ run }: Run): string {
  return `quorate-${run.key}`
}

/** Returns the command that restores a snapshot onto the data disk, unless already done, and prints the path. */
export function stageArgv(context: Run, layout: EtcdLayout, snapshot: SnapshotToRestore): readonly string[] {
  return ['sh', '-c', stageScript, 'stage', ...wordsFor(context, layout, snapshot)]
}

/**
 * Returns the command that moves a restored snapshot into place as the data directory. It restores the snapshot first
 * if necessary.
 */
export function restoreArgv(
  context: Run,
  layout: EtcdLayout,
  snapshot: SnapshotToRestore & { readonly owner: string },
): readonly string[] {
  return ['sh', '-c', restoreScript, 'restore', ...wordsFor(context, layout, snapshot), snapshot.owner]
}

/** Returns the command that removes the leftovers of `stageArgv` and of an interrupted restore, plus `others`. */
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

const stageScript = shellScript('etcd/restore/restore-stage.sh')

const restoreScript = shellScript('etcd/restore/restore.sh')

/** Arguments: name for `scratch_of`, data directory, separate WAL directory or "", other directories. */
const discardScript = String.raw`${placeFunctions}
scratch=$1 data=$2 log=$3
shift 3
for part in "$data" ${'$'}{log:+"$log"}; do
  set -- "$@" "$(scratch_of "$part" "$scratch")" "$(scratch_of "$part" "$scratch.early")"
done
rm -rf -- "$@"
`
