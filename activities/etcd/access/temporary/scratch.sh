#!/bin/sh
# Runs a temporary etcd from a snapshot for as long as the worker needs it.
#
# Arguments, after those of throwaway-functions.sh:
#   snapshot   the snapshot file, or the data directory of a single-member cluster, which is changed in place
#   work       the temporary directory, which is removed on exit
#   name       the name of the member
#   result     the file for a snapshot of the changed data
#   client     for a data directory: the member's client URL
#   log        for a data directory: the separate WAL directory, or ""
#   bump       for a snapshot: the amount to add to the revision, or ""
# Input, after that of throwaway-functions.sh: the line `save` takes that snapshot, and the line `keep` then moves it to
# `result`. In between, the worker reads the WAL. End of input stops etcd.
# Output: `ready URL`, and after `save` the line `stopped` and the lines of `verify_snapshot`.

. ./throwaway-functions.sh
. ../../../host/files/even-functions.sh
. ../database/snapshot-functions.sh

snapshot=$1 work=$2 name=$3 result=$4 throwaway_advertise=${5:-} log=${6:-} bump=${7:-}

throwaway_clean() { remove_entry "$work"; }
throwaway_begin
trap 'exit 1' PIPE
make_directory "$work" || exit 1
if [ -n "$throwaway_advertise" ]; then
  throwaway_start "$snapshot" "$name" --max-request-bytes 16000000 ${log:+--wal-dir="$log"}
  echo "ready $throwaway_url"
  read -r word
  throwaway_stop
  [ -z "$log" ] || give "$log" "$throwaway_ids" || exit 1
  flush_tree "$snapshot" ${log:+"$log"}
  exit
fi
if [ -x "$bin/etcdutl" ]; then program=$bin/etcdutl; else program=$bin/etcdctl; fi
(run_evenly "$work/data/member/snap/db" 0 env ETCDCTL_API=3 "$program" snapshot restore "$snapshot" \
  --data-dir "$work/data" --name "$name" ${bump:+--bump-revision "$bump" --mark-compacted} \
  --initial-cluster "$name=http://127.0.0.1:1" --initial-advertise-peer-urls http://127.0.0.1:1 \
  --initial-cluster-token "quorate-scratch-$$") >&2 </dev/null || fail 'the snapshot could not be restored'
# etcd commits its database for each revoked lease (`pendingDeleteOperations` in storage/backend/batch_tx.go), and pauses
# between the batches of a compaction. This copy has no other clients, and is never used after a crash. Not every early
# 3.4 release has these flags.
case $( (unset_settings ETCD && exec "$bin/etcd" --version) | sed -n 's/^etcd Version: //p') in
  3.4.[0-9] | 3.4.[12][0-9] | '') set -- ;;
  3.[45].*) set -- --unsafe-no-fsync --experimental-compaction-batch-limit 100000 ;;
  *) set -- --unsafe-no-fsync --compaction-batch-limit 100000 ;;
esac
throwaway_start "$work/data" "$name" --max-request-bytes 16000000 "$@"
echo "ready $throwaway_url"
read -r word && [ "$word" = save ] || exit 0
ctl_writes=$work/saved.db.part ctl_read --command-timeout="${limit}s" snapshot save "$work/saved.db" || fail 'the changed data could not be saved'
throwaway_stop
echo stopped
verify_snapshot "$work/saved.db"
read -r word && [ "$word" = keep ] || exit 0
make_directory "${result%/*}" && commit "$work/saved.db" "$result"
