#!/bin/sh
# Starts etcd and waits until it stays up. On failure, prints the reason to stderr.
# Arguments: UNIT.
#
# With `Type=notify`, systemd knows when etcd is serving. Until then the unit is `activating`, which can take a long
# time if peers are down. After 20 s in that state the start is treated as successful, and gates check the member's
# health. With other types, etcd must stay up for a short time.
# Source: etcd 3.4 to 3.7, `startEtcdOrProxyV2` and `notifySystemd` in etcdmain.

unit=$1
. ./functions.sh

! fenced || fail "etcd is fenced on this host ($fence, or masked)"
[ "$load" != not-found ] || missing
# Stop a crash-looping unit first, so that its earlier restarts are not attributed to this start.
case $active/$sub in activating/auto-restart*) systemctl stop "$unit" || exit 1 ;; esac
before=$restarts
[ "$active" = active ] || { before=0; systemctl reset-failed "$unit" 2>/dev/null; }
steady=0 enough=6 waited=0
if [ "$type" = notify ]; then
  timeout 20 systemctl start "$unit" 2>/dev/null
  enough=1 waited=100
else
  systemctl start --no-block "$unit" || exit 1
fi
while :; do
  look
  [ "$restarts" -le "$before" ] || fail "the service failed after starting, and systemd keeps restarting it ($result)"
  case $active/$sub in
    activating/auto-restart*) fail "the service failed after starting, and systemd keeps restarting it ($result)" ;;
    active/* | reloading/*) steady=$((steady + 1)) ;;
    activating/*) steady=0 ;;
    *) case $job in '' | 0) fail "etcd is not running after being started: $active ($sub), $result" ;; esac ;;
  esac
  if [ "$steady" -ge "$enough" ] || [ "$waited" -ge 100 ]; then break; fi
  sleep 0.2 2>/dev/null || sleep 1
  waited=$((waited + 1))
done
exit 0
