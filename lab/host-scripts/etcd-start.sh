#!/bin/sh
# Starts etcd in the background and waits until it is serving peer traffic.
#
# Arguments: none
# Exit codes: 1 etcd did not start (log tail on stderr); 4 etcd is disabled; 6 etcd is not configured.

. ./functions.sh
take_lock
if [ -e "$marker" ]; then
  echo "etcd is disabled on this host ($(cat "$marker")): run etcd-enable first" >&2
  exit 4
fi
if pid=$(running); then
  echo "etcd is already running (process $pid)"
  exit 0
fi
if [ ! -r "$environment" ]; then
  echo "etcd is not configured on this host: $environment is missing" >&2
  exit 6
fi
rm -f "$pid_file"
: >>"$log"
seen=$(wc -c <"$log")

# The lab finds its processes by this variable, which a user's shell does not have.
read -r QUORATE_LAB <"$host/etc/lab-mark"
export QUORATE_LAB

set -a
# shellcheck source=/dev/null # The file exists only on a lab host.
. "$environment" || exit 6
set +a

# Starts a program in its own session, so that it survives this shell and the SSH connection.
detached() {
  if command -v setsid >/dev/null 2>&1; then exec setsid "$@"; fi
  if command -v perl >/dev/null 2>&1; then exec perl -MPOSIX -e 'POSIX::setsid(); exec @ARGV' "$@"; fi
  exec "$@"
}
# shellcheck disable=SC2016 # The inner shell expands these variables.
detached sh -c 'trap "" HUP; echo "$$" >"$1.new"; mv "$1.new" "$1"; exec "$2"' etcd-start "$pid_file" "$program" \
  </dev/null >>"$log" 2>&1 &
launcher=$!

new_log() { tail -c "+$((seen + 1))" "$log"; }
died() {
  echo "$1; last lines of $log:" >&2
  new_log | tail -n 5 | cut -c 1-400 >&2
  rm -f "$pid_file"
  exit 1
}
waited=0
while [ "$waited" -lt 300 ]; do
  pid=$(cat "$pid_file" 2>/dev/null) || pid=$launcher
  [ -n "$(command_line "$pid")" ] || [ -e "$pid_file.new" ] || died "etcd exited immediately after starting"
  if running >/dev/null && new_log | grep -q 'serving peer traffic'; then
    echo "etcd started (process $pid)"
    exit 0
  fi
  waited=$((waited + 1))
  nap
done
died "etcd is running (process $pid) but did not start serving peer traffic within 30 s"
