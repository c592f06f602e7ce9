import { portState } from '../host/look/ports.ts'

/**
 * Shell function (POSIX sh) that saves a snapshot of a running member on any host with etcdctl. It reads the login from
 * stdin. The caller sets `bin`, the directory of etcd's programs; `url`, `address` and `port` of the member; and `part`,
 * the file to write. It also defines `fail TEXT`, which must end the script.
 *
 *   save_snapshot FLAGS    writes the file, prints `saved BYTES` about once a second, or fails
 *
 * The function watches the growth of the file, because etcdctl retries for ever if the member dies. If the script ends
 * early, so does etcdctl, and the file is removed.
 */
export const savingFunctions = String.raw`${portState}
IFS= read -r login && [ -n "$login" ] && { ETCDCTL_USER=$login; export ETCDCTL_USER; }
# Waits 0.2 s, or until etcdctl has ended.
nap() {
  for _ in 1 2 3 4; do
    sleep 0.05 2>/dev/null || { sleep 1; return; }
    kill -0 "$saving" 2>/dev/null || return
  done
}
saving=
clean() { [ -z "$saving" ] || kill -9 "$saving" 2>/dev/null; rm -f "$part" "$part.part"; }
# Prints the size of the file about once a second. Fails if the file stops growing while the port is closed, or for 1500 naps.
watch_saving() {
  before= still=0 deaf=0 grown=0
  while kill -0 "$saving" 2>/dev/null; do
    nap
    now=$(wc -c <"$part.part" 2>/dev/null)
    if [ "$now" != "$before" ]; then
      before=$now still=0 deaf=0 grown=$((grown + 1))
      [ $((grown % 5)) -ne 1 ] || echo "saved $((now))"
      continue
    fi
    still=$((still + 1))
    [ $((still % 5)) -ne 0 ] || [ "$(port_state "$address" "$port")" != closed ] || deaf=$((deaf + 1))
    [ "$deaf" -lt 5 ] || fail "etcd died during the snapshot: nothing answers at $url any more"
    [ "$still" -lt 1500 ] || fail "etcd hung during the snapshot: $url stopped sending data"
  done
  wait "$saving"
}
save_snapshot() {
  trap clean EXIT
  trap 'exit 1' HUP INT TERM PIPE
  # With one thread, etcdctl is as fast and leaves more of the processor to the member.
  GOMAXPROCS=1 ETCDCTL_API=3 "$bin/etcdctl" --endpoints="$url" "$@" snapshot save "$part" >&2 &
  saving=$!
  watch_saving || return 1
  saving=
}
`
