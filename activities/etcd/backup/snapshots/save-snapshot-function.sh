#!/bin/sh
# Saves a snapshot of a running member. Works on any host that has etcdctl.
#
#   save_snapshot BIN URL ADDRESS PORT FILE RATE [FLAG…]
#
#   BIN             the directory of the etcd binaries
#   URL             the client URL of the member
#   ADDRESS, PORT   the address and port in URL
#   FILE            the file to write
#   RATE            the bandwidth limit in bytes per second, or 0
#   FLAG…           etcdctl flags
#
# Prints `saved BYTES` about once a second and returns the exit code of etcdctl. Monitors the growth of the file,
# because etcdctl retries forever if the member dies.
#
# Replaces the script's traps. When the script exits, etcdctl is killed and FILE is removed, so the caller must rename
# FILE first. The function's variables are prefixed with `saving_`.

. ../../../host/files/even-functions.sh
. ../../../host/inspect/port-state.sh

save_snapshot() {
  saving_bin=$1 saving_url=$2 saving_address=$3 saving_port=$4 saving_file=$5 saving_rate=$6
  shift 6
  saving_pid='' saving_watcher=''
  trap clean_up_saving EXIT
  trap 'exit 1' HUP INT TERM PIPE
  # With one thread and less frequent garbage collection, etcdctl uses half the CPU time and 15 MB more memory.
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

# Prints the file size once a second. Kills etcdctl if the file stops growing while the port is closed, or does not grow
# for five minutes. Runs in a subshell.
watch_saving() {
  # Only this subshell prints progress, so only it can detect a broken connection.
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
    [ "$deaf" -lt 5 ] || give_up_saving "etcd died during the snapshot: $saving_url no longer accepts connections"
    [ "$still" -lt 300 ] || give_up_saving "etcd hung during the snapshot: $saving_url stopped sending data"
  done
}

give_up_saving() { echo "$1" >&2; kill -9 "$saving_pid"; exit; }
