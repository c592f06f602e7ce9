#!/bin/sh
# Sets the fence. Fails if etcd is running.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

pid=$(running)
[ -z "$pid" ] || fail "etcd is running on this host (process $pid), and a running static pod cannot be fenced. Stop it first"
take_away
make_directory "$manifest" || exit 1
cat >"$note" <<'NOTE' || exit 1
Quorate has fenced etcd on this host. Do not start it here: its data has been moved, is stale, or was abandoned.
To remove the fence, use the service.enable action.
NOTE
flush_entry "$note"
