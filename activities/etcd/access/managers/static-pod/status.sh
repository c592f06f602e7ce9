#!/bin/sh
# Exits with 0 if etcd is running, 3 if it is stopped, and 5 if it is restarting.
# Arguments: MANIFEST.
#
# A recently started process is checked twice, because the kubelet restarts etcd when it crashes.

manifest=$1
. ./functions.sh

pid=$(running)
if [ ! -f "$manifest" ] && [ -z "$(copies)" ]; then
  [ -n "$data" ] || [ -d "$manifest" ] || [ -z "$(named etcd)" ] || fail "manifest $manifest not found, and another etcd is running on this host"
  [ -n "$pid" ] && exit 0
  exit 3
fi
[ -n "$pid" ] || { echo 'the kubelet is about to start it'; exit 5; }
age=$(awk 'NR == 1 { now = $1 } NR == 2 { print int(now - $22 / 100) }' /proc/uptime "/proc/${pid%%[!0-9]*}/stat" 2>/dev/null)
[ "${age:-9}" -gt 2 ] && exit 0
sleep 2
[ "$(running)" = "$pid" ] || exit 5
