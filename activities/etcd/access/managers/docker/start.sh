#!/bin/sh
# Starts etcd and waits until it stays up. On failure, prints the reason to stderr.
# Arguments: CONTAINER.

name=$1
. ./functions.sh

! is_fenced || fail "etcd is fenced on this host: its container was renamed to $fenced"
before=0
case $(field "$name" '{{.State.Status}}') in
  running) before=$(field "$name" '{{.RestartCount}}') ;;
  # Stop a crash-looping container first, so that its earlier restarts are not attributed to this start.
  restarting) docker stop --time 60 "$name" >/dev/null || exit 1 ;;
esac
docker start "$name" >/dev/null || exit 1
steady=0
while [ "$steady" -lt 6 ]; do
  sleep 0.2 2>/dev/null || sleep 1
  case $(field "$name" '{{.State.Status}} {{.RestartCount}}') in
    "running $before") steady=$((steady + 1)) ;;
    running* | restarting*) fail "etcd crashed after starting, and docker keeps restarting it" ;;
    *) fail "etcd is not running after being started: $(field "$name" '{{.State.Status}}, exit code {{.State.ExitCode}} {{.State.Error}}')" ;;
  esac
done
exit 0
