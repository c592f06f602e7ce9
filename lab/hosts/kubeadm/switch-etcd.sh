#!/bin/sh
# Moves etcd's manifest aside or restores it, and waits until etcd has stopped or started.
#
# etcd serves metrics as soon as it has started, even without quorum.
#
# Arguments: VERB MANIFESTS
#   VERB        `start` or `stop`
#   MANIFESTS   the static pod manifest directory

set -e
verb=$1 manifests=$2
cd "$manifests"
case $verb in
  stop)
    [ ! -e etcd.yaml ] || mv etcd.yaml ../etcd.yaml.stopped
    holds() { ! pidof etcd; }
    ;;
  start)
    [ -e etcd.yaml ] || mv ../etcd.yaml.stopped etcd.yaml
    holds() { curl --silent --max-time 1 http://localhost:2381/metrics; }
    ;;
esac
sync . ..
end=$(($(date +%s) + 120))
until holds >/dev/null; do
  [ "$(date +%s)" -lt "$end" ] || { echo "the kubelet did not $verb etcd within 120 s" >&2; exit 1; }
  sleep 0.1
done
