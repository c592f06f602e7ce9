#!/bin/sh
# Restarts the kubelet and waits until the new process is running.
#
# Argument: see component-functions.sh.
# Exit code: 91 if the kubelet does not start.

. ./component-functions.sh

former=$(named kubelet)
restart_kubelet ||
  fail 'the kubelet could not be restarted. Check its log: journalctl --unit kubelet'
pid='' waited=0
while [ -z "$pid" ] || [ "$pid" = "$former" ]; do
  [ "$waited" -lt 300 ] || fail 'the kubelet did not restart within 60 s. Check its log: journalctl --unit kubelet'
  waited=$((waited + 1))
  nap
  pid=$(named kubelet)
done
exit 0
