#!/bin/sh
# Starts etcd and waits until it stays up. On failure, prints the reason to stderr.
# Arguments: SERVICE-DIRECTORY.

dir=$1
. ./functions.sh

[ -e "$dir/run" ] || fail "service directory $dir does not exist or has no run script"
! fenced || fail "etcd is fenced on this host: $dir/run is not executable"
svok "$dir" || fail "supervise is not running in $dir. Check that svscan is running"
svc -u "$dir" || exit 1
before=
steady=0
waited=0
while [ "$steady" -lt 6 ]; do
  [ "$waited" -lt 50 ] || fail "etcd is not running after being started: $(state)"
  sleep 0.2 2>/dev/null || sleep 1
  waited=$((waited + 1))
  now=$(pid)
  [ -n "$now" ] || continue
  [ -z "$before" ] || [ "$now" = "$before" ] || fail "etcd crashed after starting, and supervise keeps restarting it"
  before=$now
  steady=$((steady + 1))
done
exit 0
