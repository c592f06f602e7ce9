#!/bin/sh
# Sets or rewrites the fence and disables the unit. Does not stop a running etcd.
# Arguments: UNIT.

unit=$1
. ./functions.sh
. ../../../../host/systemd/flush-function.sh

look
[ "$load" != not-found ] || missing
make_directory "$dir" || exit 1
write_whole "$fence" <<FENCE || exit 1
# Written by Quorate. Do not start etcd here: its data has been moved, is stale, or was abandoned.
# To remove the fence, use the service.enable action.
[Unit]
$assertion
FENCE
# This also reloads all units. If it fails, systemd may still have a damaged fence loaded.
systemctl disable "$unit" 2>/dev/null || systemctl daemon-reload || exit 1
flush_links || exit 1
holds() { reads_fence || [ "$load" = masked ]; }
! holds || exit 0
systemctl daemon-reload || exit 1
holds || fail "systemd did not load $fence"
