#!/bin/sh
# Starts etcd and waits until it runs steadily. A failure prints its reason on stderr.
# Arguments: SERVICE-DIRECTORY.

dir=$1
. ./functions.sh

[ -e "$dir/run" ] || fail "there is no service directory $dir with a run script"
! fenced || fail "etcd is fenced on this host: $dir/run is not executable"
svok "$dir" || fail "supervise does not run in $dir: check that svscan runs"
svc -u "$dir" || exit 1
before=
steady=0
waited=0
while [ "$steady" -lt 6 ]; do
  [ "$waited" -lt 50 ] || fail "etcd does not run after the start: $(state)"
  sleep 0.2 2>/dev/null || sleep 1
  waited=$((waited + 1))
  now=$(pid)
  [ -n "$now" ] || continue
  [ -z "$before" ] || [ "$now" = "$before" ] || fail "etcd crashed after the start, and supervise keeps restarting it"
  before=$now
  steady=$((steady + 1))
done
exit 0
