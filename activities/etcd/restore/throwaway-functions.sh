#!/bin/sh
# Functions for a throw-away etcd, and the beginning of every script of `runThrowaway`.
#
# That etcd runs for a moment as the owner of its data, on loopback, on its own ports and without the service manager.
#
# This file takes the first three arguments of the script, and leaves the rest to the includer:
#   bin     the directory of etcd's programs
#   mark    a file that names the process, for a retry; etcd's log is `$mark.log`
#   limit   the seconds after which etcd is killed
# Stdin: a line with the login, which may be empty.
#
#   throwaway_begin                      kills the etcd of an earlier try, and makes sure that this one is stopped on exit
#   throwaway_start DATA NAME [FLAG…]    starts etcd and waits until it serves reads through its quorum
#   ctl ARGUMENT…                        runs etcdctl on it
#   throwaway_report                     prints the lines `state JSON`, `members JSON`, `count KEYS` and `kvhash JSON`
#   throwaway_stop                       stops it and waits until it is gone
#   ids_of DATA                          prints the numeric USER:GROUP that etcd has run as
#
# A script that starts etcd in its own way uses these:
#
#   free_port                            prints a free port of 127.0.0.1
#   unset_settings                       removes etcd's settings from the environment
#   as_owner USER:GROUP COMMAND…         replaces the shell by the command
#   throwaway_register PID               notes the process and starts its watchdog
#   gone                                 succeeds if the process has ended
#
# The includer may define `throwaway_clean`, which always runs on exit. It may set `throwaway_advertise`, the client URL
# that etcd advertises. `throwaway_start` sets `throwaway_data` and `throwaway_ids`, the directory and its owner.
# The functions exit with 85 if etcd fails. If the data has access control and does not accept the login, etcd is started
# again with a certificate for `root`.

. ../../host/files/even-functions.sh
. ../../host/files/owner-function.sh
. ../../host/inspect/port-state.sh
. ../../host/ssh/stamp-function.sh
. ../backup/login-function.sh
. ../host/exit-functions.sh
. ../host/give-function.sh

bin=$1 mark=$2 limit=$3
shift 3
read_login

throwaway_pid=
throwaway_url=
throwaway_keys=

nap() { sleep 0.2 2>/dev/null || sleep 1; }
gone() { [ -z "$throwaway_pid" ] || [ -z "$(stamp "$throwaway_pid")" ]; }

ctl() (
  if [ -n "$throwaway_keys" ]; then
    unset ETCDCTL_USER
    set -- --cert="$throwaway_keys/crt" --key="$throwaway_keys/key" --insecure-skip-tls-verify "$@"
  fi
  set -- env ETCDCTL_API=3 "$bin/etcdctl" --endpoints="$throwaway_url" --dial-timeout=2s --command-timeout=60s "$@"
  [ -z "${ctl_writes:-}" ] || run_evenly "$ctl_writes" 0 "$@"
  exec "$@"
)

throwaway_exit() {
  code=$?
  trap '' HUP INT TERM
  throwaway_stop
  throwaway_clean
  rm -rf "$mark" "$mark.log" ${throwaway_keys:+"$throwaway_keys"}
  exit "$code"
}
throwaway_clean() { :; }

throwaway_begin() {
  umask 077
  mkdir -p "$(dirname "$mark")" || exit 1
  if read -r left stamped 2>/dev/null <"$mark"; then
    if [ -n "$left" ] && [ "$(stamp "$left")" = "$stamped" ]; then
      kill -9 "$left" 2>/dev/null
      waited=0
      while [ "$(stamp "$left")" = "$stamped" ] && [ "$waited" -lt 50 ]; do nap; waited=$((waited + 1)); done
      [ "$(stamp "$left")" != "$stamped" ] || fail "process $left, the etcd of an earlier try, cannot be killed"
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

# Runs a program as a numeric USER:GROUP, if this is root. Without a tool for that, runs it as root; throwaway_stop gives
# the files back to their owner.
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
    exec python3 -c 'import os, sys; u, g = sys.argv[1].split(":"); os.setgroups([]); os.setgid(int(g)); os.setuid(int(u)); os.execv(sys.argv[2], sys.argv[2:])' "$ids" "$@"
  fi
  exec "$@"
}

# Prints the numeric USER:GROUP that etcd has run as with a data directory. etcd has created the database, and
# somebody else perhaps the directory.
ids_of() { if [ -f "$1/member/snap/db" ]; then owner_of "$1/member/snap/db"; else owner_of "$1"; fi; }

throwaway_start() {
  throwaway_data=$1
  throwaway_name=$2
  shift 2
  throwaway_ids=$(ids_of "$throwaway_data")
  give "$throwaway_data" "$throwaway_ids" || fail "$throwaway_data could not be given to its owner"
  # A copy may lie in a directory that only root can enter.
  throwaway_user=$throwaway_ids
  (as_owner "$throwaway_ids" test -w "$throwaway_data") || throwaway_user=0:0
  attempts=0
  while :; do
    throwaway_client=$(free_port) && throwaway_peer=$(free_port) || exit 85
    throwaway_url=http${throwaway_keys:+s}://127.0.0.1:$throwaway_client
    throwaway_launch "$@"
    throwaway_serves
    case $? in 0) return ;; 2) throwaway_become_root; continue ;; esac
    attempts=$((attempts + 1))
    if grep -q 'address already in use' "$mark.log" && [ "$attempts" -lt 5 ]; then continue; fi
    { grep -E '^(\{"level":"(fatal|panic)"|panic: |fatal error: )' "$mark.log" || tail -n 1 "$mark.log"; } |
      head -n 1 | cut -c 1-1000 >&2
    # `runThrowaway` recognises these words, and takes the line before them for the cause.
    fail "a throw-away etcd did not start with $throwaway_data"
  done
}

# Makes a certificate with the name `root` for the next start. That user always exists in data with access control.
# Source: etcd, `AuthInfoFromTLS` and `AuthEnable` in server/auth/store.go.
throwaway_become_root() {
  [ -z "$throwaway_keys" ] || fail "the access control of the data in $throwaway_data does not accept the user root"
  throwaway_stop
  throwaway_keys=$(mktemp -d "${TMPDIR:-/tmp}/quorate-root.XXXXXX") || exit 1
  { openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=root -keyout "$throwaway_keys/key" -out "$throwaway_keys/crt" 2>/dev/null &&
    give "$throwaway_keys" "$throwaway_user"; } ||
    fail "the data in $throwaway_data has access control: install openssl on this host, or name a user with the role root under auth in the inventory"
}

# Removes etcd's settings from the environment, because etcd would use them beside its flags.
unset_settings() { for setting in $(env | sed -n 's/^\(ETCD_[A-Z0-9_]*\)=.*/\1/p'); do unset "$setting"; done; }

# The quota is far above the size of usual databases. With the default quota, a large database would raise an alarm that
# stays in the data. The quota is not higher still, because etcd maps that much memory.
throwaway_launch() {
  unset_settings
  [ -z "$throwaway_keys" ] || set -- "$@" --client-cert-auth --trusted-ca-file "$throwaway_keys/crt" \
    --cert-file "$throwaway_keys/crt" --key-file "$throwaway_keys/key"
  (
    as_owner "$throwaway_user" "$bin/etcd" --name "$throwaway_name" --data-dir "$throwaway_data" \
      --listen-client-urls "$throwaway_url" \
      --listen-peer-urls "http://127.0.0.1:$throwaway_peer" \
      --initial-advertise-peer-urls "http://127.0.0.1:$throwaway_peer" \
      --initial-cluster "$throwaway_name=http://127.0.0.1:$throwaway_peer" \
      --advertise-client-urls "${throwaway_advertise:-$throwaway_url}" \
      --quota-backend-bytes 34359738368 --logger zap --log-outputs stderr "$@"
  ) </dev/null >"$mark.log" 2>&1 &
  throwaway_register "$!"
}

# Notes the process for a retry and starts its watchdog.
throwaway_register() {
  throwaway_pid=$1
  printf '%s %s\n' "$throwaway_pid" "$(stamp "$throwaway_pid")" >"$mark"
  watch_time "$throwaway_pid" "$(stamp "$throwaway_pid")"
}

# Kills the process after the time limit, even if this shell is gone.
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

# Returns 1 if etcd has ended, and 2 if it turns the user away.
throwaway_serves() {
  while :; do
    gone && { wait "$throwaway_pid" 2>/dev/null; throwaway_pid=; kill "$throwaway_watch" 2>/dev/null; return 1; }
    if ctl --command-timeout=2s get --limit=1 --keys-only quorate-throwaway >/dev/null 2>"$mark.said"; then rm -f "$mark.said"; return; fi
    ! grep -q -e 'user name is empty' -e 'permission denied' -e 'authentication failed' "$mark.said" || return 2
    ! grep -q 'corrupt cluster' "$mark.said" ||
      fail "the data in $throwaway_data has the alarm CORRUPT, so etcd serves nothing from it: restore a backup from before the alarm"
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

# The count ignores the limit. etcdctl 3.4 has no --count-only.
throwaway_report() {
  answer=$(ctl endpoint status -w json) || fail 'the throw-away etcd did not report its status'
  echo "state $answer"
  answer=$(ctl member list -w json) || fail 'the throw-away etcd did not list its members'
  echo "members $answer"
  answer=$(ctl get '' --from-key --keys-only --limit=1 -w fields) || fail 'the throw-away etcd did not count its keys'
  echo "count $(printf '%s\n' "$answer" | sed -n 's/^"Count" : //p' | tail -n 1)"
  answer=$(ctl endpoint hashkv -w json) || fail 'the throw-away etcd did not hash its keys'
  echo "kvhash $answer"
}
