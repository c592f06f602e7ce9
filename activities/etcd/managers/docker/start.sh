#!/bin/sh
# Starts etcd and waits until it runs steadily. A failure prints its reason on stderr.
# Arguments: CONTAINER.

name=$1
. ./functions.sh

! is_fenced || fail "etcd is fenced on this host: its container was renamed to $fenced"
before=0
case $(field "$name" '{{.State.Status}}') in
  running) before=$(field "$name" '{{.RestartCount}}') ;;
  # Stop a container that keeps crashing, so that its old restarts do not count for this start.
  restarting) docker stop --time 60 "$name" >/dev/null || exit 1 ;;
esac
docker start "$name" >/dev/null || exit 1
steady=0
while [ "$steady" -lt 6 ]; do
  sleep 0.2 2>/dev/null || sleep 1
  case $(field "$name" '{{.State.Status}} {{.RestartCount}}') in
    "running $before") steady=$((steady + 1)) ;;
    running*) fail "etcd crashed after the start, and docker keeps restarting it" ;;
    *) fail "etcd does not run after the start: $(field "$name" '{{.State.Status}}, exit code {{.State.ExitCode}} {{.State.Error}}')" ;;
  esac
done
exit 0
