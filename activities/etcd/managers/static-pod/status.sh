#!/bin/sh
# Exits with 0 while etcd runs, with 3 while it is stopped, and with 5 while it is being restarted.
# Arguments: MANIFEST.
#
# A new process is checked twice, because the kubelet restarts an etcd that crashes.

manifest=$1
. ./functions.sh

pid=$(running)
if [ ! -f "$manifest" ] && [ -z "$(copies)" ]; then
  [ -n "$data" ] || [ -d "$manifest" ] || [ -z "$(named etcd)" ] || fail "there is no manifest $manifest, and another etcd runs on this host"
  [ -n "$pid" ] && exit 0
  exit 3
fi
[ -n "$pid" ] || { echo 'the kubelet is about to start it'; exit 5; }
age=$(awk 'NR == 1 { now = $1 } NR == 2 { print int(now - $22 / 100) }' /proc/uptime "/proc/${pid%%[!0-9]*}/stat" 2>/dev/null)
[ "${age:-9}" -gt 2 ] && exit 0
sleep 2
[ "$(running)" = "$pid" ] || exit 5
