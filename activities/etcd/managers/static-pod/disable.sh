#!/bin/sh
# Sets the fence. Fails while etcd runs.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

pid=$(running)
[ -z "$pid" ] || fail "etcd runs on this host (process $pid), and a static pod cannot be fenced while it runs. Stop it first"
take_away
mkdir -p "$manifest" || exit 1
cat >"$note" <<'NOTE'
Quorate has fenced etcd on this host: it must not be started here. Its data has moved, or is stale, or was given up.
The opposite is the action service.enable.
NOTE
