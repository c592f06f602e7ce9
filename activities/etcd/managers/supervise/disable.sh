#!/bin/sh
# Sets the fence. A running etcd continues.
# Arguments: SERVICE-DIRECTORY.

dir=$1
. ./functions.sh

[ -e "$dir/run" ] || fail "there is no service directory $dir with a run script"
echo 'Fenced by Quorate: etcd must not be started here.' >"$dir/down" || exit 1
chmod a-x "$dir/run"
