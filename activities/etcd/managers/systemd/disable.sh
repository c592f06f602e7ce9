#!/bin/sh
# Sets the fence and disables the unit. Does not stop a running etcd.
# Arguments: UNIT.

unit=$1
. ./functions.sh

look
[ "$load" != not-found ] || missing
mkdir -p "$dir" || exit 1
cat >"$fence.new" <<'FENCE' || exit 1
# Written by Quorate. Do not start etcd here: its data has been moved, is stale, or was abandoned.
# To remove the fence, use the service.enable action.
[Unit]
AssertPathExists=/etcd-is-fenced-here/see/90-quorate-fence.conf
FENCE
mv "$fence.new" "$fence" || exit 1
systemctl disable "$unit" 2>/dev/null
holds() { reads_fence || [ "$load" = masked ]; }
! holds || exit 0
systemctl daemon-reload || exit 1
holds || fail "systemd did not load $fence"
