#!/bin/sh
# A function that saves a snapshot of a running member, on any host with etcdctl.
#
#   save_snapshot BIN URL ADDRESS PORT FILE RATE [FLAG…]
#
#   BIN             the directory of etcd's programs
#   URL             the client URL of the member
#   ADDRESS, PORT   those of the URL
#   FILE            the file to write
#   RATE            the most bytes a second, or 0
#   FLAG…           flags of etcdctl
#
# It prints `saved BYTES` about once a second, and returns the exit code of etcdctl. It watches the growth of the file,
# because etcdctl retries for ever if the member dies.
#
# It sets the traps of the script. When the script ends, so does etcdctl, and FILE is removed: the caller must rename it
# before. The names of its variables begin with `saving_`.

. ../../host/files/even-functions.sh
. ../../host/inspect/port-state.sh

save_snapshot() {
  saving_bin=$1 saving_url=$2 saving_address=$3 saving_port=$4 saving_file=$5 saving_rate=$6
  shift 6
  saving_pid='' saving_watcher=''
  trap clean_up_saving EXIT
  trap 'exit 1' HUP INT TERM PIPE
  # With one thread and fewer garbage collections, etcdctl needs half the processor time and 15 MB more memory.
  run_evenly "$saving_file.part" "$saving_rate" env GOMAXPROCS=1 GOGC=400 ETCDCTL_API=3 \
    "$saving_bin/etcdctl" --endpoints="$saving_url" "$@" snapshot save "$saving_file" >&2 &
  saving_pid=$!
  watch_saving &
  saving_watcher=$!
  wait "$saving_pid" 2>/dev/null
  saving_code=$? saving_pid=''
  { kill -9 "$saving_watcher"; wait "$saving_watcher"; } 2>/dev/null
  return "$saving_code"
}

clean_up_saving() {
  [ -z "$saving_pid" ] || kill -9 "$saving_pid" ${saving_watcher:+"$saving_watcher"} 2>/dev/null
  rm -f "$saving_file" "$saving_file.part"
}

# Prints the size of the file once a second. Ends etcdctl if the file stops growing while the port is closed, or for five
# minutes. It runs in a shell of its own.
watch_saving() {
  # This shell prints the progress, so only it learns of a broken connection.
  trap 'kill -9 "$saving_pid"; exit' PIPE
  before='' still=0 deaf=0
  while sleep 1 >/dev/null 2>&1 && kill -0 "$saving_pid" 2>/dev/null; do
    now=$(wc -c 2>/dev/null <"$saving_file.part")
    if [ "$now" != "$before" ]; then
      before=$now still=0 deaf=0
      [ -z "$now" ] || echo "saved $((now))"
      continue
    fi
    still=$((still + 1))
    [ "$(port_state "$saving_address" "$saving_port")" != closed ] || deaf=$((deaf + 1))
    [ "$deaf" -lt 5 ] || give_up_saving "etcd died during the snapshot: nothing answers at $saving_url any more"
    [ "$still" -lt 300 ] || give_up_saving "etcd hung during the snapshot: $saving_url stopped sending data"
  done
}

give_up_saving() { echo "$1" >&2; kill -9 "$saving_pid"; exit; }
