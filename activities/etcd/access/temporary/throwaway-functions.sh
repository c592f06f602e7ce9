#!/bin/sh
# Functions for running a temporary ("throwaway") etcd, and the shared setup of every `runThrowaway` script.
#
# The temporary etcd runs briefly as the owner of its data, on its own loopback ports and outside the service manager.
# Both ports require a certificate that the worker has made for this etcd alone.
#
# This file consumes the first three arguments and leaves any others to the including script:
#   bin     the directory of the etcd binaries
#   mark    a PID file, so that a retry can find the process; etcd's log is `$mark.log`, and its keys are in
#           `$mark.keys`
#   limit   the number of seconds after which etcd is killed
# It also consumes two lines of stdin: that certificate and its key, in PEM with `\n` for each line break.
#
#   throwaway_begin                      kills any etcd from an earlier attempt, and arranges to stop etcd on exit
#   throwaway_start DATA NAME [FLAG…]    starts etcd and waits until it serves linearizable reads
#   ctl ARGUMENT…                        runs etcdctl against the temporary etcd
#   ctl_read ARGUMENT…                   does the same for a read, with three attempts, and sets `answer`
#   throwaway_report                     prints the lines `state JSON`, `members JSON`, `count KEYS` and `kvhash JSON`,
#                                        and runs the function named in `after_state` right after the first
#   throwaway_log SOURCE                 prints `log HEX`: the first 256 KiB that etcd added to the WAL from SOURCE
#   throwaway_stop                       stops etcd and waits until it has exited
#   ids_of DATA                          prints the numeric USER:GROUP that etcd ran as
#
# A script that starts etcd itself uses these:
#
#   unset_settings ETCD                  removes the ETCD_* variables from the environment
#   as_owner USER:GROUP COMMAND…         execs the command as that user
#   throwaway_register PID               records the PID and starts its watchdog
#   gone                                 succeeds if the process has exited
#
# The including script can define `throwaway_clean`, which always runs on exit, and set `throwaway_advertise`, the
# client URL that etcd advertises. `throwaway_start` sets `throwaway_data` and `throwaway_ids` to the directory and its
# owner.
# The functions exit with code 85 if etcd fails.

. ../../../host/files/durable-functions.sh
. ../../../host/files/even-functions.sh
. ../../../host/files/owner-function.sh
. ../../../host/inspect/port-state.sh
. ../../../host/ssh/stamp-function.sh
. ../host/exit-functions.sh
. ../host/give-function.sh
. ./added-log-function.sh

bin=$1 mark=$2 limit=$3
shift 3
IFS= read -r throwaway_cert && IFS= read -r throwaway_key || exit 1

throwaway_pid=
throwaway_url=
throwaway_keys=$mark.keys
throwaway_revision=

nap() { sleep 0.2 2>/dev/null || sleep 1; }
blink() { sleep 0.05 2>/dev/null || sleep 1; }
gone() { [ -z "$throwaway_pid" ] || [ -z "$(stamp "$throwaway_pid")" ]; }

ctl() (
  unset_settings ETCDCTL
  set -- --cacert="$throwaway_keys/crt" --cert="$throwaway_keys/crt" --key="$throwaway_keys/key" "$@"
  set -- env ETCDCTL_API=3 "$bin/etcdctl" --endpoints="$throwaway_url" --dial-timeout=60s --command-timeout=60s "$@"
  [ -z "${ctl_writes:-}" ] || run_evenly "$ctl_writes" 0 "$@"
  exec "$@"
)

ctl_read() {
  for _ in 1 2 3; do
    answer=$(ctl "$@") && return
    ! gone || break
    nap
  done
  return 1
}

throwaway_exit() {
  code=$?
  trap '' HUP INT TERM
  throwaway_stop
  throwaway_clean
  remove_entry "$mark" "$mark.log" "$throwaway_keys"
  exit "$code"
}
throwaway_clean() { :; }

throwaway_begin() {
  umask 077
  make_directory "$(dirname "$mark")" || exit 1
  if read -r left stamped 2>/dev/null <"$mark"; then
    if [ -n "$left" ] && [ "$(stamp "$left")" = "$stamped" ]; then
      kill -9 "$left" 2>/dev/null
      waited=0
      while [ "$(stamp "$left")" = "$stamped" ] && [ "$waited" -lt 50 ]; do nap; waited=$((waited + 1)); done
      [ "$(stamp "$left")" != "$stamped" ] || fail "could not kill process $left, the etcd from an earlier attempt"
    fi
    rm -f "$mark"
  fi
  trap throwaway_exit EXIT
  trap 'exit 1' HUP INT TERM
}

free_port() {
  tries=0
  while [ "$tries" -lt 50 ]; do
    candidate=$(od -An -N2 -tu2 /dev/urandom | tr -d ' ')
    candidate=$((20000 + candidate % 12000))
    if [ "$(port_state 127.0.0.1 "$candidate")" = closed ]; then echo "$candidate"; return; fi
    tries=$((tries + 1))
  done
  fail 'no free port was found on 127.0.0.1'
}

# Runs a program as a numeric USER:GROUP when called as root. If no tool for switching users is available, runs it as
# root, and throwaway_stop restores the ownership of the files.
as_owner() {
  ids=$1
  shift
  user=$(id -u)
  if [ "$user" -ne 0 ] || [ "$ids" = 0:0 ]; then exec "$@"; fi
  if command -v setpriv >/dev/null 2>&1; then
    exec setpriv --reuid="${ids%:*}" --regid="${ids#*:}" --clear-groups -- "$@"
  fi
  if command -v chpst >/dev/null 2>&1; then exec chpst -u ":$ids" "$@"; fi
  if command -v python3 >/dev/null 2>&1; then
    exec python3 -I -c 'import os, sys; u, g = sys.argv[1].split(":"); os.setgroups([]); os.setgid(int(g)); os.setuid(int(u)); os.execv(sys.argv[2], sys.argv[2:])' "$ids" "$@"
  fi
  exec "$@"
}

# Prints the numeric USER:GROUP that etcd used for a data directory. Prefers the owner of the database file, because
# etcd created that file, whereas another user may have created the directory.
ids_of() { if [ -f "$1/member/snap/db" ]; then owner_of "$1/member/snap/db"; else owner_of "$1"; fi; }

throwaway_start() {
  throwaway_data=$1
  throwaway_name=$2
  shift 2
  throwaway_ids=$(ids_of "$throwaway_data")
  give "$throwaway_data" "$throwaway_ids" || fail "could not set the owner of $throwaway_data"
  # A copy may be in a directory that only root can enter.
  throwaway_user=$throwaway_ids
  (as_owner "$throwaway_ids" test -w "$throwaway_data") || throwaway_user=0:0
  # printf is built into the shell, so the key is in no process's arguments.
  { rm -rf "$throwaway_keys" && mkdir -m 700 "$throwaway_keys" &&
    printf %b "$throwaway_cert" >"$throwaway_keys/crt" && printf %b "$throwaway_key" >"$throwaway_keys/key" &&
    give "$throwaway_keys" "$throwaway_user"; } || fail "the keys could not be written to $throwaway_keys"
  attempts=0
  while :; do
    throwaway_client=$(free_port) && throwaway_peer=$(free_port) || exit 85
    throwaway_url=https://127.0.0.1:$throwaway_client
    throwaway_launch "$@"
    ! throwaway_serves || return 0
    attempts=$((attempts + 1))
    if grep -q 'address already in use' "$mark.log" && [ "$attempts" -lt 5 ]; then continue; fi
    { grep -E '^(\{"level":"(fatal|panic)"|panic: |fatal error: )' "$mark.log" || tail -n 1 "$mark.log"; } |
      head -n 1 | cut -c 1-1000 >&2
    # `runThrowaway` matches this exact wording and treats the preceding line as the cause.
    fail "a throw-away etcd did not start with $throwaway_data"
  done
}

# Removes the variables with a prefix, because the program would apply them besides its flags.
unset_settings() { for setting in $(env | sed -n "s/^\($1_[A-Z0-9_]*\)=.*/\1/p"); do unset "$setting"; done; }

# The quota is far above typical database sizes. With the default quota, a large database would raise an alarm that
# persists in the data. The quota is not set even higher because etcd memory-maps that amount.
#
# The certificate is checked in the TLS handshake, so it also guards /metrics, /debug and the Raft endpoints. etcd runs
# in the directory of its keys, because its user may not be allowed to enter the directories above. It keeps its whole
# WAL, from which the worker proves who wrote to it.
#
# While it replays a member's log, etcd dials that member's former peers. It does so through the proxy from the
# environment, and nothing can listen on port 0. Go makes an exception for peers on loopback.
# Source: etcd 3.4 to 3.7, `NewTransport` in pkg/transport/transport.go; Go, `ProxyFromEnvironment` in net/http.
throwaway_launch() {
  (
    unset_settings ETCD
    unset NO_PROXY no_proxy http_proxy https_proxy
    export HTTP_PROXY=http://127.0.0.1:0 HTTPS_PROXY=http://127.0.0.1:0
    cd "$throwaway_keys" || exit 1
    as_owner "$throwaway_user" "$bin/etcd" --name "$throwaway_name" --data-dir "$throwaway_data" \
      --listen-client-urls "$throwaway_url" \
      --listen-peer-urls "https://127.0.0.1:$throwaway_peer" \
      --initial-advertise-peer-urls "https://127.0.0.1:$throwaway_peer" \
      --initial-cluster "$throwaway_name=https://127.0.0.1:$throwaway_peer" \
      --advertise-client-urls "${throwaway_advertise:-$throwaway_url}" \
      --client-cert-auth --trusted-ca-file crt --cert-file crt --key-file key \
      --peer-client-cert-auth --peer-trusted-ca-file crt --peer-cert-file crt --peer-key-file key \
      --enable-grpc-gateway=false --max-wals 0 \
      --quota-backend-bytes 34359738368 --logger zap --log-outputs stderr "$@"
  ) </dev/null >"$mark.log" 2>&1 &
  throwaway_register "$!"
}

# Records the PID for retries and starts the watchdog.
throwaway_register() {
  throwaway_pid=$1
  printf '%s %s\n' "$throwaway_pid" "$(stamp "$throwaway_pid")" >"$mark"
  watch_time "$throwaway_pid" "$(stamp "$throwaway_pid")"
}

# Kills the process after the time limit, even if this shell has exited.
watch_time() {
  (
    trap 'kill "$asleep" 2>/dev/null; exit' TERM
    sleep "$limit" &
    asleep=$!
    wait "$asleep"
    [ "$(stamp "$1")" != "$2" ] || kill -9 "$1"
  ) </dev/null >/dev/null 2>&1 &
  throwaway_watch=$!
}

# Waits until etcd serves reads. Fails if etcd has exited.
throwaway_serves() {
  while :; do
    gone && { wait "$throwaway_pid" 2>/dev/null; throwaway_pid=; kill "$throwaway_watch" 2>/dev/null; return 1; }
    if ctl --dial-timeout=2s --command-timeout=2s get --limit=1 --keys-only quorate-throwaway >/dev/null 2>"$mark.said"; then rm -f "$mark.said"; return; fi
    gone || ! grep -q -e 'user name is empty' -e 'permission denied' -e 'x509: ' "$mark.said" ||
      fail "the temporary etcd did not accept its own certificate: $(tail -n 1 "$mark.said" | cut -c 1-300)"
    ! grep -q 'corrupt cluster' "$mark.said" ||
      fail "the data in $throwaway_data has a CORRUPT alarm, so etcd will not serve it: restore a backup taken before the alarm"
    nap
  done
}

throwaway_stop() {
  rm -f "$mark.said"
  [ -n "$throwaway_pid" ] || return 0
  kill -TERM "$throwaway_pid" 2>/dev/null
  waited=0
  while ! gone && [ "$waited" -lt 150 ]; do nap; waited=$((waited + 1)); done
  kill -KILL "$throwaway_pid" 2>/dev/null
  wait "$throwaway_pid" 2>/dev/null
  throwaway_pid=
  kill "$throwaway_watch" 2>/dev/null
  [ "$(id -u)" -ne 0 ] || [ ! -d "$throwaway_data" ] || give "$throwaway_data" "$throwaway_ids"
  rm -f "$mark"
}

throwaway_log() {
  added_log "$throwaway_data/member/wal" "$1" | od -An -v -tx1 -N262144 |
    awk 'BEGIN { printf "log " } { gsub(/ /, "") } /^0*$/ { zeros++; next }
      { for (; zeros > 0; zeros--) printf "%032d", 0; printf "%s", $0 } END { print "" }'
}

# The count and the hash read the whole database, which can take minutes. Leases expire meanwhile, so both are of the
# revision in the first status.
# Counts keys with --limit, which does not affect the reported count, because etcdctl 3.4 has no --count-only.
throwaway_report() {
  ctl_read endpoint status -w json || fail 'the temporary etcd did not report its status'
  echo "state $answer"
  throwaway_revision=${throwaway_revision:-$(printf '%s\n' "$answer" | sed -n 's/.*"revision":\([0-9]*\).*/\1/p')}
  "${after_state:-:}"
  ctl_read member list -w json || fail 'the temporary etcd did not list its members'
  echo "members $answer"
  ctl_read --command-timeout=30m get '' --from-key --keys-only --limit=1 --rev="${throwaway_revision:-0}" -w fields || fail 'the temporary etcd did not report its key count'
  echo "count $(printf '%s\n' "$answer" | sed -n 's/^"Count" : //p' | tail -n 1)"
  # Some releases refuse to hash the revision that was last compacted, unless it is asked for as the current one.
  ctl_read --command-timeout=30m endpoint hashkv --rev="${throwaway_revision:-0}" -w json 2>/dev/null ||
    ctl_read --command-timeout=30m endpoint hashkv -w json || fail 'the temporary etcd did not report its key hash'
  echo "kvhash $answer"
}
