#!/bin/sh
# Prints the state of the container.
# Exits with 0 while etcd runs, with 3 while it is stopped, and with 5 while it is being restarted.
# Arguments: CONTAINER.
#
# A restarted container is checked twice, because one that keeps crashing also counts as running between two restarts.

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
