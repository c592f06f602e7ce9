#!/bin/sh
# Prints the state of the container.
# Exits with 0 if etcd is running, 3 if it is stopped, and 5 if it is restarting.
# Arguments: CONTAINER.
#
# A container that has restarted is checked twice, because a crash-looping one shows as running between restarts.

name=$1
. ./functions.sh

state=$(docker inspect --type container --format '{{.State.Status}}' "$(actual)") || exit 1
echo "$state"
instance() { field "$(actual)" '{{.RestartCount}} {{.State.Pid}}'; }
case $state in
  running)
    seen=$(instance)
    case $seen in '0 '*) exit 0 ;; esac
    sleep 2
    [ "$(instance)" = "$seen" ] || exit 5 ;;
  paused | removing) exit 0 ;;
  restarting) exit 5 ;;
  created | exited | dead) exit 3 ;;
  *) exit 1 ;;
esac
