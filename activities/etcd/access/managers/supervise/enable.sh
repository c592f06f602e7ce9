#!/bin/sh
# Removes the fence.
# Arguments: SERVICE-DIRECTORY.
#
# Brings the service down first, because a pending `svc -u` would start etcd as soon as `run` is executable again.

dir=$1
. ./functions.sh
. ../../../../host/files/durable-functions.sh

! fenced || ! svok "$dir" || down
rm -f "$dir/down" && chmod u+x "$dir/run" && flush "$dir/run" "$dir"
