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
. ../../../../host/systemd/start-functions.sh

! fenced || fail "etcd is fenced on this host ($fence, or masked)"
[ "$load" != not-found ] || missing
prepare_start
if [ "$type" = notify ]; then
  timeout 20 systemctl start "$unit" 2>/dev/null
  await_steady etcd 1 0
else
  systemctl start --no-block "$unit" || exit 1
  await_steady etcd 6 100
fi
exit 0
