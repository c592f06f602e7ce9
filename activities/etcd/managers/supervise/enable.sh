#!/bin/sh
# Lifts the fence.
# Arguments: SERVICE-DIRECTORY.
#
# supervise is told to stop first, because an earlier `svc -u` would start etcd as soon as `run` is executable again.

dir=$1
. ./functions.sh

! fenced || ! svok "$dir" || down
rm -f "$dir/down" && chmod u+x "$dir/run"
