#!/bin/sh
# Prints the state of the service.
# Exits with 0 while etcd runs, with 3 while it is stopped, and with 5 while it is being restarted.
# Arguments: SERVICE-DIRECTORY.
#
# A new process is checked twice, because an etcd that keeps crashing also counts as up in its first seconds.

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
