#!/bin/sh
# Starts a single-member cluster on a copy of a stopped member's data and takes a verified snapshot of it.
#
# Arguments, after those of throwaway-functions.sh:
#   data       the data directory or a renamed `member` directory, which is not modified
#   copy       the path for the copy, which is removed on exit
#   name       the name of the member
#   snapshot   the file to write
#   election   etcd's election timeout in milliseconds
#   log        the separate WAL directory, if any
# Output: `progress TEXT`, and the lines of `throwaway_report`, of `throwaway_log` and of `verify_snapshot`.

. ../../access/temporary/throwaway-functions.sh
. ../../access/temporary/copy-directory-function.sh
. ../../access/database/snapshot-functions.sh

data=$1 copy=$2 name=$3 snapshot=$4 election=$5 log=$6

throwaway_clean() { remove_entry "$copy" "$snapshot.unverified" "$snapshot.unverified.part"; }
save_snapshot() {
  rm -f "$snapshot.unverified" "$snapshot.unverified.part"
  show_growth 'taking a snapshot' "$snapshot.unverified.part" "$copy/member/snap/db"
  ctl --command-timeout="${limit}s" snapshot save "$snapshot.unverified" >&2 &
  saving=$!
  # The snapshot's contents are fixed once its first bytes arrive. Leases that expire later would only lengthen the log.
  while [ ! -s "$snapshot.unverified.part" ] && [ -n "$(stamp "$saving")" ]; do blink; done
  throwaway_log "${log:-$data/member/wal}"
  wait "$saving" || fail 'could not take a snapshot of the copy'
  kill "$growth_pid" 2>/dev/null
  echo 'progress hashing the keys'
}
throwaway_begin
make_directory "$(dirname "$snapshot")" || exit 1
echo 'progress copying the data'
if [ -d "$data/member" ]; then copy_directory "$data" "$copy" "$log"
else rm -rf "$copy" && copy_directory "$data" "$copy/member" ''; fi
echo 'progress starting a temporary etcd'
throwaway_start "$copy" "$name" --force-new-cluster --election-timeout "$election"
after_state=save_snapshot
throwaway_report
throwaway_stop
echo 'progress verifying the snapshot'
verify_snapshot "$snapshot.unverified"
commit "$snapshot.unverified" "$snapshot" || exit 1
