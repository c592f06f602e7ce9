import { dirname } from 'node:path/posix'
import { type EtcdLayout, peerUrl } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { snapshotFunctions } from '../backup/snapshot-script.ts'
import { logApart, logWithin, stagingPath } from '../../host/files/names.ts'
import { scratchName } from '../../host/files/places.ts'
import { giveFunction, moveFunctions } from '../host/scripts.ts'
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

/**
 * Shell function `stage`, which restores the snapshot to `staged`, and its log to `staged_log` if that is not "". The last
 * line of the file `mark` there says what was restored. It is written when all other files are on disk. The directories
 * `early` and `early_log` are those of `stageScript`, which may go on during the restore if its host was lost meanwhile.
 */
const stageFunction = String.raw`${moveFunctions}
bin=$1 snapshot=$2 status=$3 member=$4 cluster=$5 token=$6 peer=$7 bump=$8
shift 8
run=$1 mark=$2 data=$3 log=$4 scratch=$5 within=$6
shift 6
staged=$(scratch_of "$data" "$scratch") staged_log=${'$'}{log:+$(scratch_of "$log" "$scratch")}
early=$(scratch_of "$data" "$scratch.early") early_log=${'$'}{log:+$(scratch_of "$log" "$scratch.early")}
fail() { echo "$1" >&2; exit 85; }
${snapshotFunctions}
mkdir -p "${'$'}{staged%/*}/" ${'$'}{log:+"${'$'}{staged_log%/*}/"} || exit 1
umask 077
made="made $member $peer $bump $cluster $token $snapshot"
is_made() { [ "$(tail -n 1 "$1/$mark" 2>/dev/null)" = "$made" ] && [ -d "${'$'}{2:-$1}" ]; }
stage() {
  trap 'rm -rf "$staged" ${'$'}{log:+"$staged_log"}' EXIT
  ! is_made "$staged" "$staged_log" || return 0
  status=${'$'}{status:-$(snapshot_status "$snapshot")} || fail "etcdutl cannot read $snapshot"
  rm -rf "$staged" ${'$'}{log:+"$staged_log"} || exit 1
  set -- snapshot restore "$snapshot" --data-dir "$staged" --name "$member" --initial-cluster "$cluster" \
    --initial-cluster-token "$token" --initial-advertise-peer-urls "$peer"
  set -- "$@" --wal-dir "${'$'}{staged_log:-$staged$within}"
  if [ -x "$bin/etcdutl" ]; then program=$bin/etcdutl; else program=$bin/etcdctl; fi
  bumped=0
  if [ "$bump" -gt 0 ] && ETCDCTL_API=3 "$program" snapshot restore --help 2>&1 | grep -q -e --bump-revision; then
    set -- "$@" --bump-revision "$bump" --mark-compacted
    bumped=$bump
  fi
  # This also checks the snapshot's own SHA-256.
  ETCDCTL_API=3 "$program" "$@" >&2 || fail "$program snapshot restore failed"
  flush
  printf '%s\nstatus %s\nbumped %s\n%s\n' "$run" "$status" "$bumped" "$made" >"$staged/$mark" || exit 1
}
flush() { find "$staged" ${'$'}{log:+"$staged_log"} -exec sync {} + 2>/dev/null || sync; }
trap 'exit 1' HUP INT TERM
`

const stageScript = String.raw`${stageFunction}
staged=$early staged_log=$early_log
stage
trap - EXIT
printf 'staged %s\n' "$staged"
`

/** `member`, with the mark, is put in place first. If the script is interrupted then, a retry moves the rest. */
const restoreScript = String.raw`${stageFunction}${giveFunction}
owner=$1
refuse() { echo "$2" >&2; exit 80; }
if [ "$(head -n 1 "$data/$mark" 2>/dev/null)" != "$run" ]; then
  for part in "$data" ${'$'}{log:+"$log"}; do
    ! holds_data "$part" || refuse restore-target-empty "$part is not empty"
  done
  if is_made "$early" "$early_log"; then
    rm -rf "$staged" ${'$'}{log:+"$staged_log"} || exit 1
    mv "$early" "$staged" || exit 1
    [ -z "$log" ] || mv "$early_log" "$staged_log" || exit 1
  fi
  stage
  for part in "$staged" ${'$'}{log:+"$staged_log"}; do give "$part" "$owner" && chmod 700 "$part" || exit 1; done
  flush
  trap - EXIT
fi
put_in "$staged" "$data"
if [ -n "$log" ]; then
  # Released versions restored the log to this place.
  [ -d "$staged_log" ] || holds_data "$log" || staged_log=$log.quorate-$run
  put_in "$staged_log" "$log"
fi
sync "$data" "${'$'}{data%/*}/" ${'$'}{log:+"$log" "${'$'}{log%/*}/"} 2>/dev/null || sync
grep -q '^status ' "$data/$mark" || echo "status ${'$'}{status:-$(snapshot_status "$snapshot")}"
tail -n +2 "$data/$mark"
`

/** Arguments: name for `scratch_of`, data directory, log outside of it or "", other directories. */
const discardScript = String.raw`${placeFunctions}
scratch=$1 data=$2 log=$3
shift 3
for part in "$data" ${'$'}{log:+"$log"}; do
  set -- "$@" "$(scratch_of "$part" "$scratch")" "$(scratch_of "$part" "$scratch.early")"
done
rm -rf -- "$@"
`
