#!/bin/sh
# Stops etcd on a host of kind `script` and waits for it to exit.
#
# Arguments: none
# Exit code: 1 if etcd is still running after 20 s.

pid=$(cat /run/etcd.pid 2>/dev/null) || exit 0
kill "$pid" 2>/dev/null
waited=0
while kill -0 "$pid" 2>/dev/null; do
  [ "$waited" -lt 200 ] || { echo "etcd (process $pid) did not exit" >&2; exit 1; }
  waited=$((waited + 1))
  sleep 0.1
done
rm -f /run/etcd.pid
