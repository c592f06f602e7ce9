#!/bin/sh
# Takes etcd's manifest away or puts it back, and waits until etcd has ended or started.
#
# etcd listens for metrics as soon as it has started, also without a quorum.
#
# Arguments: VERB MANIFESTS
#   VERB        `start` or `stop`
#   MANIFESTS   the kubelet's folder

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
end=$(($(date +%s) + 120))
until holds >/dev/null; do
  [ "$(date +%s)" -lt "$end" ] || { echo "the kubelet did not $verb etcd within 120 s" >&2; exit 1; }
  sleep 0.1
done
