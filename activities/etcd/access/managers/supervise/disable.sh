#!/bin/sh
# Sets the fence. Does not stop a running etcd.
# Arguments: SERVICE-DIRECTORY.

dir=$1
. ./functions.sh
. ../../../../host/files/durable-functions.sh

[ -e "$dir/run" ] || fail "service directory $dir does not exist or has no run script"
echo 'Fenced by Quorate: etcd must not be started here.' >"$dir/down" || exit 1
chmod a-x "$dir/run" && flush_entry "$dir/down" "$dir/run"
