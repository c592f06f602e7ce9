#!/bin/sh
# Functions that restore a snapshot on the disk of the data, and the beginning of restore-stage.sh and restore.sh.
#
# This file takes the first 14 arguments of the script, and leaves the rest to the includer:
#   bin        the directory of etcd's programs
#   snapshot   the file
#   status     its status as JSON, or "" if nobody has read it yet
#   member     the name of the member
#   cluster    the initial cluster
#   token      the initial cluster token
#   peer       the peer URLs of the member
#   bump       the number that is added to the revision
#   run        the key of the run
#   mark       the path of a file within a data directory, which says what was restored
#   data       the data directory
#   log        the directory of a log outside of it, or ""
#   scratch    the name for `scratch_of`
#   within     the path of the log within a data directory
#
#   stage             restores the snapshot to `staged`, and its log to `staged_log` if that is not ""; exits with 85 if
#                     etcdutl fails. Both are removed on exit, until the includer resets that trap
#   is_made DIR LOG   succeeds if the directories have this snapshot, restored with these arguments
#   flush             writes `staged` and `staged_log` to disk
#
# The mark is written when all other files are on disk. Its lines are the run, `status JSON`, `bumped NUMBER`,
# `size BYTES` and `made …`.
#
# The file also sets `early` and `early_log`, the directories of restore-stage.sh. That script may go on during the
# restore if its host was lost meanwhile, so the two do not share their directories.
# shellcheck disable=SC2034 # The includer reads `early` and `early_log`.

. ../../host/files/even-functions.sh
. ../../host/inspect/place-functions.sh
. ../backup/snapshot-functions.sh
. ../host/exit-functions.sh

bin=$1 snapshot=$2 status=$3 member=$4 cluster=$5 token=$6 peer=$7 bump=$8
shift 8
run=$1 mark=$2 data=$3 log=$4 scratch=$5 within=$6
shift 6

staged=$(scratch_of "$data" "$scratch") staged_log=${log:+$(scratch_of "$log" "$scratch")}
early=$(scratch_of "$data" "$scratch.early") early_log=${log:+$(scratch_of "$log" "$scratch.early")}
mkdir -p "${staged%/*}/" ${log:+"${staged_log%/*}/"} || exit 1
umask 077
made="made $member $peer $bump $cluster $token $snapshot"
trap 'exit 1' HUP INT TERM

is_made() {
  [ "$(tail -n 1 "$1/$mark" 2>/dev/null)" = "$made" ] && [ -d "${2:-$1}" ] || return
  # Released versions noted no size.
  ! grep -q '^size ' "$1/$mark" || grep -qx "size $(bytes_of "$1/member/snap/db")" "$1/$mark"
}

stage() {
  trap 'rm -rf "$staged" ${log:+"$staged_log"}' EXIT
  ! is_made "$staged" "$staged_log" || return 0
  status=${status:-$(snapshot_status "$snapshot")} || fail "etcdutl cannot read $snapshot"
  rm -rf "$staged" ${log:+"$staged_log"} || exit 1
  set -- snapshot restore "$snapshot" --data-dir "$staged" --name "$member" --initial-cluster "$cluster" \
    --initial-cluster-token "$token" --initial-advertise-peer-urls "$peer"
  set -- "$@" --wal-dir "${staged_log:-$staged$within}"
  if [ -x "$bin/etcdutl" ]; then program=$bin/etcdutl; else program=$bin/etcdctl; fi
  bumped=0
  if [ "$bump" -gt 0 ] && ETCDCTL_API=3 "$program" snapshot restore --help 2>&1 | grep -q -e --bump-revision; then
    set -- "$@" --bump-revision "$bump" --mark-compacted
    bumped=$bump
  fi
  # This also checks the snapshot's own SHA-256.
  (run_evenly "$staged/member/snap/db" 0 env ETCDCTL_API=3 "$program" "$@") >&2 || fail "$program snapshot restore failed"
  flush
  printf '%s\nstatus %s\nbumped %s\nsize %s\n%s\n' "$run" "$status" "$bumped" "$(bytes_of "$staged/member/snap/db")" "$made" >"$staged/$mark" || exit 1
}

flush() { find "$staged" ${log:+"$staged_log"} -exec sync {} + 2>/dev/null || sync; }
