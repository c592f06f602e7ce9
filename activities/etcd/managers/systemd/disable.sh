#!/bin/sh
# Sets the fence and disables the unit. A running etcd continues.
# Arguments: UNIT.

unit=$1
. ./functions.sh

look
[ "$load" != not-found ] || missing
mkdir -p "$dir" || exit 1
cat >"$fence.new" <<'FENCE' || exit 1
# Written by Quorate: etcd must not be started here. Its data has moved, or is stale, or was given up.
# The opposite is the action service.enable.
[Unit]
AssertPathExists=/etcd-is-fenced-here/see/90-quorate-fence.conf
FENCE
mv "$fence.new" "$fence" || exit 1
systemctl disable "$unit" 2>/dev/null
holds() { reads_fence || [ "$load" = masked ]; }
! holds || exit 0
systemctl daemon-reload || exit 1
holds || fail "systemd does not read $fence"
