#!/bin/sh
# Shell function (POSIX sh) that saves a snapshot of a running member on any host with etcdctl. It reads the login from
# stdin. The caller sets `bin`, the directory of etcd's programs; `url`, `address` and `port` of the member; and `part`,
# the file to write.
#
#   save_snapshot FLAGS    writes the file, prints `saved BYTES` about once a second, or fails
#
# The function watches the growth of the file, because etcdctl retries for ever if the member dies. If the script ends
# early, so does etcdctl, and the file is removed.

. ../../host/inspect/port-state.sh
IFS= read -r login && [ -n "$login" ] && { ETCDCTL_USER=$login; export ETCDCTL_USER; }
saving= watching=
clean() { [ -z "$saving" ] || kill -9 "$saving" $watching 2>/dev/null; rm -f "$part" "$part.part"; }
give_up() { echo "$1" >&2; kill -9 "$saving"; exit; }
# Prints the size of the file once a second. Ends etcdctl if the file stops growing while the port is closed, or for five minutes.
watch_saving() {
  # This shell prints the progress, so only it learns of a broken connection.
  trap 'kill -9 "$saving"; exit' PIPE
  before= still=0 deaf=0
  while sleep 1 >/dev/null 2>&1 && kill -0 "$saving" 2>/dev/null; do
    now=$(wc -c 2>/dev/null <"$part.part")
    if [ "$now" != "$before" ]; then
      before=$now still=0 deaf=0
      [ -z "$now" ] || echo "saved $((now))"
      continue
    fi
    still=$((still + 1))
    [ "$(port_state "$address" "$port")" != closed ] || deaf=$((deaf + 1))
    [ "$deaf" -lt 5 ] || give_up "etcd died during the snapshot: nothing answers at $url any more"
    [ "$still" -lt 300 ] || give_up "etcd hung during the snapshot: $url stopped sending data"
  done
}
save_snapshot() {
  trap clean EXIT
  trap 'exit 1' HUP INT TERM PIPE
  # With one thread and fewer garbage collections, etcdctl needs half the processor time and 15 MB more memory.
  GOMAXPROCS=1 GOGC=400 ETCDCTL_API=3 "$bin/etcdctl" --endpoints="$url" "$@" snapshot save "$part" >&2 &
  saving=$!
  watch_saving &
  watching=$!
  wait "$saving" 2>/dev/null
  saved=$? saving=
  { kill -9 "$watching"; wait "$watching"; } 2>/dev/null
  return "$saved"
}
