#!/bin/sh
# Prints the tail of the container's log and, if the container is stopped, its exit status.
# Arguments: CONTAINER, LINES, MINUTES or "", SINCE in seconds since the epoch or "".
#
# Only the container's state shows that the kernel killed etcd.

name=$1 lines=$2 minutes=$3 since=$4
. ./functions.sh

docker inspect --type container --format . "$(actual)" >/dev/null || exit
said=$(docker logs ${minutes:+--since "$minutes"m} ${since:+--since "$since"} --tail "$lines" "$(actual)" 2>&1)
# If the container has not run since SINCE, its state refers to an earlier start.
[ -n "$said" ] || [ -z "$since" ] || exit 0
printf '%s\n' "$said"
field "$(actual)" '{{if ne .State.Status "running"}}quorate: the container ended with ExitCode={{.State.ExitCode}}, OOMKilled={{.State.OOMKilled}}{{end}}'
