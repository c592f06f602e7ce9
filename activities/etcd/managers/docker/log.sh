#!/bin/sh
# Prints the end of the container's log, and how a stopped container ended.
# Arguments: CONTAINER, LINES, MINUTES or "".
#
# Only the container's state shows that the kernel killed etcd.

name=$1 lines=$2 minutes=$3
. ./functions.sh

docker inspect --type container --format . "$(actual)" >/dev/null || exit
docker logs ${minutes:+--since "$minutes"m} --tail "$lines" "$(actual)" 2>&1
field "$(actual)" '{{if ne .State.Status "running"}}quorate: the container ended with ExitCode={{.State.ExitCode}}, OOMKilled={{.State.OOMKilled}}{{end}}'
