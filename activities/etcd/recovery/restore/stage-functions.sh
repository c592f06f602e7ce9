#!/bin/sh
# Functions that restore a snapshot onto the data disk, and the shared setup of restore-stage.sh and restore.sh.
#
# This file consumes the first 14 arguments and leaves any others to the including script:
#   bin        the directory of the etcd binaries
#   snapshot   the snapshot file
#   status     its status as JSON, or "" if it has not been read yet
#   member     the name of the member
#   cluster    the initial cluster
#   token      the initial cluster token
#   peer       the peer URLs of the member
#   bump       the amount to add to the revision
#   run        the key of the run
#   mark       the path, within a data directory, of the marker file that records what was restored
#   data       the data directory
#   log        the separate WAL directory, or ""
#   scratch    the name for `scratch_of`
#   within     the path of the WAL within a data directory
#
#   stage             restores the snapshot to `staged`, and its WAL to `staged_log` if set; exits with code 85 if
#                     etcdutl fails. Both are removed on exit unless the including script resets the trap
#   is_made DIR LOG   succeeds if the directories contain this snapshot, restored with these arguments
#   flush_staged      flushes `staged` and `staged_log`
#
# The marker file is written once all other files are on disk. Its lines are the run key, `status JSON`,
# `bumped NUMBER`, `size BYTES` and `made …`.
#
# This file also sets `early` and `early_log`, the directories that restore-stage.sh uses. That script has its own
# directories because it may still be running during the restore if the connection to the host was lost.
# shellcheck disable=SC2034 # The including script reads `early` and `early_log`.

. ../../../host/files/durable-functions.sh
. ../../../host/files/even-functions.sh
. ../../../host/inspect/place-functions.sh
. ../../access/database/snapshot-functions.sh
. ../../access/host/exit-functions.sh

bin=$1 snapshot=$2 status=$3 member=$4 cluster=$5 token=$6 peer=$7 bump=$8
shift 8
run=$1 mark=$2 data=$3 log=$4 scratch=$5 within=$6
shift 6

staged=$(scratch_of "$data" "$scratch") staged_log=${log:+$(scratch_of "$log" "$scratch")}
early=$(scratch_of "$data" "$scratch.early") early_log=${log:+$(scratch_of "$log" "$scratch.early")}
for part in "$staged" ${log:+"$staged_log"}; do make_directory "${part%/*}/" || exit 1; done
umask 077
made="made $member $peer $bump $cluster $token $snapshot"
trap 'exit 1' HUP INT TERM

is_made() {
  [ "$(tail -n 1 "$1/$mark" 2>/dev/null)" = "$made" ] && [ -d "${2:-$1}" ] || return
  # Earlier releases did not record the size.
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
  # This also checks the snapshot's embedded SHA-256.
  (run_evenly "$staged/member/snap/db" 0 env ETCDCTL_API=3 "$program" "$@") >&2 || fail "$program snapshot restore failed"
  flush_staged || exit 1
  printf '%s\nstatus %s\nbumped %s\nsize %s\n%s\n' "$run" "$status" "$bumped" "$(bytes_of "$staged/member/snap/db")" "$made" |
    write_whole "$staged/$mark" || exit 1
}

flush_staged() { flush_tree "$staged" ${log:+"$staged_log"}; }
