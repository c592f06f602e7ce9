import { dirname } from 'node:path/posix'
import { type EtcdLayout, peerUrl } from '../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../action/action.ts'
import { snapshotFunctions } from '../backup/snapshot-script.ts'
import { asidePrefix, logWithin, logWords, stagingPath } from '../host/files/names.ts'
import { freeFunction, ownerFunction } from '../host/files/shell-functions.ts'
import { madeByFile } from '../host/look/made-by-run.ts'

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

/** Returns the command that restores a snapshot beside the data directory, unless that was done. */
export function stageArgv(context: Run, layout: EtcdLayout, snapshot: SnapshotToRestore): readonly string[] {
  const words = wordsFor(context, layout, snapshot, earlyPaths(context, layout))
  return ['sh', '-c', stageScript, 'stage', ...words]
}

/**
 * Returns the command that puts a restored snapshot in the place of the data directory. It restores the snapshot first if
 * that was not done. `owner` is used if the host has no former data to copy the owner from.
 */
export function restoreArgv(
  context: Run,
  layout: EtcdLayout,
  snapshot: SnapshotToRestore & { readonly owner: string },
): readonly string[] {
  const words = wordsFor(context, layout, snapshot, stagedPaths(context, layout))
  const more = [...earlyPaths(context, layout), asidePrefix(layout.dataDir, context.run), snapshot.owner]
  return ['sh', '-c', restoreScript, 'restore', ...words, ...more]
}

/** A directory for restored data, and the one for its log if that is outside of the data, else "". */
type Places = readonly [data: string, log: string]

function stagedPaths({ run }: Run, layout: EtcdLayout): Places {
  const { dataDir } = layout
  const [, log] = logWords(layout, dataDir, stagingPath(dataDir, run))
  return [`${dirname(dataDir)}/.quorate-restore-${run.key}`, log]
}

/** Returns where `stageArgv` restores a snapshot. If a host was lost meanwhile, that may go on during the restore. */
export function earlyPaths(context: Run, layout: EtcdLayout): Places {
  const [data, log] = stagedPaths(context, layout)
  return [`${data}.early`, log && `${log}.early`]
}

function wordsFor(
  context: Run,
  layout: EtcdLayout,
  snapshot: SnapshotToRestore,
  places: Places,
): readonly string[] {
  const { binDir, dataDir } = layout
  const { path, member, initialCluster, revision, bumpBy } = snapshot
  const status = revision > 0 ? JSON.stringify({ revision }) : ''
  return [
    ...[binDir, path, status, member, initialCluster, restoreToken(context), peerUrl(layout), String(bumpBy)],
    ...[context.run.key, madeByFile, dataDir, ...logWords(layout, dataDir, dataDir).slice(1)],
    ...[...places, logWithin(layout)],
  ]
}

/**
 * Shell function `stage`, which restores the snapshot to `staged`, and its log to `staged_log` if that is not "". The last
 * line of the file `mark` there says what was restored. It is written when all other files are on disk.
 */
const stageFunction = String.raw`
bin=$1 snapshot=$2 status=$3 member=$4 cluster=$5 token=$6 peer=$7 bump=$8
shift 8
run=$1 mark=$2 data=$3 log=$4 staged=$5 staged_log=$6 within=$7
shift 7
fail() { echo "$1" >&2; exit 85; }
${snapshotFunctions}
${freeFunction}
umask 077
made="made $member $peer $bump $cluster $token $snapshot"
is_made() { [ "$(tail -n 1 "$1/$mark" 2>/dev/null)" = "$made" ] && [ -d "${'$'}{2:-$1}" ]; }
stage() {
  ! is_made "$staged" "$staged_log" || return 0
  [ -f "$snapshot" ] || fail "there is no $snapshot"
  status=${'$'}{status:-$(snapshot_status "$snapshot")} || fail 'etcdutl cannot read the snapshot'
  size=$(bytes_of "$snapshot")
  free=$(free_kib "$(dirname "$data")")
  [ "$free" -gt $((size / 1024 + 131072)) ] ||
    fail "there is no room to restore to $data: the snapshot needs $((size / 1024)) KiB, the log 128 MiB more, and $free KiB are free"
  rm -rf "$staged" ${'$'}{staged_log:+"$staged_log"} || exit 1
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
flush() { find "$staged" ${'$'}{staged_log:+"$staged_log"} -exec sync {} + 2>/dev/null || sync; }
trap 'rm -rf "$staged"' EXIT
trap 'exit 1' HUP INT TERM
`

const stageScript = `${stageFunction}
stage
trap - EXIT
`

/** The data directory gets its final name first. If the script is interrupted then, a retry moves the log as well. */
const restoreScript = String.raw`${stageFunction}${ownerFunction}
early=$1 early_log=$2 aside=$3 owner=$4
if [ "$(head -n 1 "$data/$mark" 2>/dev/null)" = "$run" ]; then
  [ -z "$log" ] || [ ! -d "$staged_log" ] || mv "$staged_log" "$log" || exit 1
  grep -q '^status ' "$data/$mark" || echo "status ${'$'}{status:-$(snapshot_status "$snapshot")}"
  tail -n +2 "$data/$mark"
  exit 0
fi
[ -z "$log" ] || [ ! -d "$log" ] || rmdir "$log" || fail "$log is not empty"
if is_made "$early" "$early_log"; then
  rm -rf "$staged" ${'$'}{staged_log:+"$staged_log"} || exit 1
  mv "$early" "$staged" || exit 1
  [ -z "$early_log" ] || mv "$early_log" "$staged_log" || exit 1
fi
stage
for old in "$data" "$aside"*; do
  [ -d "$old" ] && owner=$(owner_of "$old")
done
if [ "$(id -u)" -eq 0 ]; then
  [ -n "$owner" ] || fail "the owner of the data is unknown: the host had no data directory, and no owner was given. Set etcd.owner in the inventory"
  chown -R "$owner" "$staged" ${'$'}{log:+"$staged_log"} || exit 1
fi
chmod 700 "$staged" ${'$'}{log:+"$staged_log"} || exit 1
flush
[ ! -d "$data" ] || rmdir "$data" || fail "$data is not empty"
mv "$staged" "$data" || exit 1
[ -z "$log" ] || mv "$staged_log" "$log" || exit 1
sync "$(dirname "$data")" 2>/dev/null || sync
tail -n +2 "$data/$mark"
`
