#!/bin/sh
# Checks twice within the first seconds, because an etcd that keeps crashing also counts as up then.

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
