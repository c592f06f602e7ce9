#!/bin/sh
# Prints the state of the service.
# Exits with 0 if etcd is running, 3 if it is stopped, and 5 if it is restarting.
# Arguments: SERVICE-DIRECTORY.
#
# A recently started process is checked twice, because a crash-looping etcd shows as up for its first few seconds.

dir=$1
. ./functions.sh

now=$(state)
echo "$now"
case $now in
  'up (pid '*') 0 seconds'* | 'up (pid '*') 1 seconds'*)
    before=$(pid)
    sleep 2
    [ "$(pid)" = "$before" ] || exit 5 ;;
  up*) exit 0 ;;
  down*'want up'*) exit 5 ;;
  down*) exit 3 ;;
  # etcd cannot start here until svscan starts supervise.
  'supervise not running' | 'unable to open supervise/ok: file does not exist') exit 3 ;;
  *) echo "$now" >&2; exit 1 ;;
esac
