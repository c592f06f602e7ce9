#!/bin/sh
# Stops etcd and waits for it to exit. Kills it after 20 s.
#
# Arguments: none

. ./functions.sh
take_lock
if ! pid=$(running); then
  rm -f "$pid_file"
  echo "etcd is not running"
  exit 0
fi
wait_until_gone() {
  waited=0
  while [ -n "$(command_line "$pid")" ]; do
    [ "$waited" -lt "$1" ] || return 1
    waited=$((waited + 1))
    nap
  done
}
kill -TERM "$pid" 2>/dev/null
if ! wait_until_gone 200; then
  echo "etcd (process $pid) did not exit within 20 s of SIGTERM: killing it" >&2
  kill -KILL "$pid" 2>/dev/null
  wait_until_gone 50 || { echo "etcd (process $pid) did not exit after SIGKILL" >&2; exit 1; }
fi
rm -f "$pid_file"
echo "etcd stopped (process $pid)"
