#!/bin/sh
# Waits for Docker, then creates the etcd image and container.
#
# Arguments: VERSION USER_ID
#   VERSION   the etcd version, installed under /opt/etcd
#   USER_ID   the user and group that etcd runs as

set -e
version=$1 user_id=$2
waited=0
until docker info >/dev/null 2>&1; do
  [ "$waited" -lt 300 ] || { docker info >&2; exit 1; }
  waited=$((waited + 1))
  sleep 0.1
done
tar -C "/opt/etcd/$version" -cf - . | docker import - "etcd:$version" >/dev/null
docker create --name etcd --network host --user "$user_id:$user_id" --restart no \
  --volume /var/lib/etcd:/var/lib/etcd --volume /etc/etcd:/etc/etcd:ro \
  "etcd:$version" /etcd --config-file /etc/etcd/etcd.yaml >/dev/null
